/* Calls of library functions whose input is longer than the 4,096 bytes or parts that they handle at once. */
import { readCases } from './read-cases.ts'

export const stretchCases: string[] = readCases(String.raw`
local s = ('abcdefg'):rep(3000) return {#s:match(s), {('x' .. s .. 'gg!'):find(s .. '+()')}, s:match(s .. 'h')}
local s = ('a'):rep(300) return {{s:find(s .. 'b?$')}, {(s .. '$)'):find(s .. '$%)')}, {s:find(s .. '-$')}}
return {(('a1'):rep(900) .. 'yxyx'):find('()' .. ('%a%d'):rep(900) .. '(yx)%2')}
return {('aab' .. ('.'):rep(700) .. 'ab'):find('(a+b)' .. ('%p'):rep(700) .. '%1')}
local p = ('.'):rep(2000) .. '[' return {{pcall(string.find, 'short', p)}, {pcall(string.find, p, p)}}
local n = 0 for _ in ('a'):rep(5000):gmatch(('[a-c]'):rep(1200)) do n = n + 1 end return n
local set = ('%d-'):rep(3000) return {('x1-_y'):match('[' .. set .. '_]+'), ('12ab'):match('[^' .. set .. ']+')}
return {('ab 12'):find('%f[' .. ('0-9'):rep(2000) .. ']')}
local t = {} for n = 4094, 4097 do t[#t + 1] = redis.sha1hex((('ab'):gsub('(.)', ('.'):rep(n) .. '%1%%%0'))) end
   return t
local t = {} for _, n in ipairs{4096, 4097, 4152, 8192, 9001} do local s = ('aZ"\0\200'):rep(n):sub(1, n)
   t[#t + 1] = {redis.sha1hex(s), redis.sha1hex(s:upper() .. s:lower() .. s:reverse() .. ('%q|%q'):format(s, s))}
   end return t
return redis.sha1hex((('a%%'):rep(5000) .. '%d%q%s'):format(7, '', 'end'))
return {tonumber(('0'):rep(5000) .. 'fF', 16), tostring(tonumber(('1'):rep(5000), 2)),
   tostring(tonumber(('1'):rep(5000) .. '2', 2)), tostring(tonumber('-' .. ('1'):rep(64), 2))}
local f = '>' .. (' x'):rep(3000) .. 'i' .. ('0'):rep(5000) .. '2<h' local s = struct.pack(f, 258, 3)
   return {redis.sha1hex(s), struct.size(f), struct.unpack(f, s)}
local s = ('a"\n\1/'):rep(2500) local json = cjson.encode({{[s] = s}, s, {[s] = {1}}}) local t = cjson.decode(json)
   return {redis.sha1hex(json), t[1][s] == s, t[2] == s, t[3][s], cjson.decode(cjson.encode(s)) == s}
local s = '"' .. ('\\u00e9'):rep(5000) local function why(json) return select(2, pcall(cjson.decode, json)) end
   return {why(s), why('{' .. s .. '\\q":1}'), why('{' .. s .. '" 1}'), why(s .. '" 1'), why('[1 ' .. s .. '"]')}
local t = {} for i = 1, 2500 do t['k' .. i] = {i} end t = {t, {inner = t}}
   local a, b = cmsgpack.unpack(cmsgpack.pack(t, t))
   return redis.sha1hex(cjson.encode{a, b, cjson.decode(cjson.encode(t))})
local t = cmsgpack.unpack('\220\20\0' .. ('\1\1\1\192'):rep(1280)) return {#t, table.maxn(t)}
`)
