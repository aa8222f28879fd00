/* Scripts that try to use all memory or the whole stack; each ends with this error. */
export const abuses: [code: string, error: RegExp][] = [
  ["local s = 'x' while true do s = s .. s end", /not enough memory/],
  ["return #string.rep('x', 2^30)", /not enough memory/],
  ['return unpack({}, 1, 1e8)', /too many results to unpack/],
  ['local function f() return 1 + f() end return f()', /stack overflow/],
  ['table.sort({3,2,1}, function(a, b) return a.x end)', /attempt to index/],
  ["local function f(s) return (string.gsub(s, '.', f)) end return f('x')", /C stack overflow/],
  ['local t = {} for i = 1, 1e5 do t = {t} end return cjson.encode(t)', /excessive nesting/],
  ["return cjson.decode(string.rep('[', 1e6))", /too many nested data structures/],
  ["return cmsgpack.unpack('\\221\\255\\255\\255\\255')", /Missing bytes in input/],
  ["return cmsgpack.unpack(string.rep('\\145', 1e6))", /stack overflow/],
]
