/* Scripts with long input, deep nesting, many values, or that meet a limit of Lua. */
import { readCases } from './read-cases.ts'

export const edgeCases: string[] = readCases(String.raw`
local s, n = ('ab1 '):rep(1e6):gsub('[%a%s]', '') return {#s, n}
local n = 0 for w in ('word '):rep(2e5):gmatch('%w+') do n = n + #w end return n
return {('('):rep(3000):find('%b()')}
return #(('x'):rep(3e6) .. 'y'):match('^(.-)y$')
return {(('a'):rep(2e6) .. 'b'):find(('a'):rep(100) .. 'b', 1, true)}
return redis.sha1hex(('aZ\200'):rep(1e6):upper():reverse():lower())
return redis.sha1hex(('%q'):format(('a\0\n"'):rep(1e5)))
local t = {} for i = 1, 1e5 do t[i] = i / 8 end return redis.sha1hex(table.concat(t, ','))
local t = {} for i = 1, 1e4 do t['k' .. i] = {i, 'v\n'} end
   return redis.sha1hex(cjson.encode(cmsgpack.unpack(cmsgpack.pack(cjson.decode(cjson.encode(t))))))
local t = {} for i = 1, 600 do t[i] = (i .. 'abcdefg'):rep(40):sub(1, i % 300) end
   return redis.sha1hex(table.concat(cjson.decode(cjson.encode(cmsgpack.unpack(cmsgpack.pack(t)))), ','))
redis.call('set', 'long', ('\255x'):rep(2e6)) return redis.sha1hex(redis.call('getdel', 'long'))
local n = 0 local function f() n = n + 1 return 1 + f() end return {select(2, pcall(f)), n}
local function f(n) if n == 0 then return 0 end return 1 + f(n - 1) end return f(16000)
local function f(n) if n == 0 then return 'end' end return f(n - 1) end return f(1e6)
local function f(n, ...) if n == 0 then return select('#', ...) end return 0 + f(n - 1, ...) end
   return f(300, unpack({}, 1, 7000))
local n = 0 local function f() n = n + 1 local _, e = pcall(f) error(e, 0) end return {select(2, pcall(f)), n}
local t = setmetatable({}, {__index = function(t, k) return t[k + 1] end}) return t[1]
local t = {} setmetatable(t, {__index = t, __newindex = t})
   return {select(2, pcall(function() return t.x end)), select(2, pcall(function() t.x = 1 end))}
return {xpcall(error, error)}
local function f() return string.gsub('a', '.', f) end return f()
error(setmetatable({err = 'MINE own'}, {__tostring = function() return 'unused' end}))
error(setmetatable({}, {__index = setmetatable({}, {__index = {err = 'MINE inherited'}})}))
error('a\0b')
error({err = 'MINE a\0b'})
return {{err = 'a\0b'}, {ok = 'c\0d'}}
return {select('#', pcall(error, {})), {pcall(error, {err = 5})}, {pcall(error, {err = {7}})}, {pcall(pcall)}}
local function f(n) if n == 0 then return coroutine.yield(1) end return 1 + f(n - 1) end
   local co = coroutine.wrap(f) return {co(5000), co(2)}
local co co = coroutine.create(function() return coroutine.resume(co) end) return {coroutine.resume(co)}
local co = coroutine.wrap(function() end) co() co()
return {coroutine.resume(coroutine.create(function() for _ in coroutine.yield do end end))}
return {coroutine.resume(coroutine.create(function() table.sort({1, 2}, coroutine.yield) end))}
local function f(...) return {arg.n, arg[2]} end return f(5, 6, nil)
return loadstring('return 1' .. ('+ 1'):rep(2e4))()
return loadstring('local t = {} t.t = t return type(t' .. ('.t'):rep(5000) .. ')')()
return loadstring('local x = 0 if x then ' .. ('elseif x == 1 then x = 2 '):rep(3000) .. 'end return x')()
return #loadstring('return {' .. ('1, "a", '):rep(5e4) .. '}')()
return #loadstring('return {' .. ('{a = 1}, 2, '):rep(3000) .. '...}')(1, 2)
return {loadstring('return ' .. ('('):rep(300) .. '1' .. (')'):rep(300), '=x')}
return loadstring(('do '):rep(190) .. 'return 1 ' .. ('end '):rep(190))()
return {loadstring(('local a '):rep(201), '=x')}
return {loadstring('return type(' .. ('1, '):rep(300) .. '1)', '=x') == nil}
local t = setmetatable({}, {__mode = 'v'}) local kept = {} t[1], t[2], t[3] = {}, kept, 's' collectgarbage()
   return {type(t[1]), type(t[2]), t[3]}
local t = {} for i = 1, 1e5 do t[i] = {} end local before = collectgarbage('count') t = nil collectgarbage()
   return before - collectgarbage('count') > 4000
local constructor, __proto__, this, vm, k0 = 1, 2, 3, 4, 5 local t = {__proto__ = 6, constructor = 7}
   return {constructor, __proto__, this, vm, k0, t.__proto__, t.constructor, type(t.toString), ('').length}
return "');throw 1;//\n*/" .. cjson.decode('{"__proto__":"x"}').__proto__
`)
