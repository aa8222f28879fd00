/* Seeded choices for the generators of scripts, and what all their scripts share. */
import { Random } from '../streams/random.ts'

export class Choices extends Random {
  /** From 0 to n - 1. */
  below(n: number): number {
    return this.integer(0, n - 1)
  }

  /** Makes from `least` to `most` things. */
  some<T>(least: number, most: number, make: (i: number) => T): T[] {
    return Array.from({ length: least + this.below(most - least + 1) }, (_, i) => make(i))
  }
}

/** Any bytes as a Lua string. */
export function quote(text: string): string {
  return `'${text.replace(/[^ -&(-[\]-~]/g, c => `\\${String(c.charCodeAt(0)).padStart(3, '0')}`)}'`
}

/**
 * One line that defines `show(...)`: any values as a text, with all digits of numbers, and with the order and
 * the length of tables. The signs of zero and not-a-number are left out, since Lua loses the first when it
 * compiles, and the processor chooses the second.
 */
export const SHOW = `local function text(v, depth)
  if type(v) == 'number' then return v ~= v and 'nan' or v == 0 and '0' or ('%.17g'):format(v) end
  if type(v) == 'string' then return '"' .. v:gsub('0x%x%x%x%x%x%x+', '@'):gsub('%-nan', 'nan') .. '"' end
  if type(v) == 'boolean' then return tostring(v) end
  if type(v) ~= 'table' or depth > 3 then return type(v) end
  local parts = {'#' .. #v}
  for k, each in next, v do parts[#parts + 1] = text(k, depth + 1) .. '=' .. text(each, depth + 1) end
  return '{' .. table.concat(parts, ' ') .. '}'
end
local function show(...)
  local parts = {}
  for i = 1, select('#', ...) do parts[i] = text((select(i, ...)), 0) end
  return table.concat(parts, ', ')
end `.replaceAll('\n', ' ')
