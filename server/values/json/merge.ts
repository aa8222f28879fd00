/** JSON Merge Patch (RFC 7396), as edits. */
import { latin1 } from '../../../shared/bytes/text.ts'
import { type Edit, removals } from './documents.ts'
import { Output } from './output.ts'
import type { JsonText } from './text.ts'

/** Adds the edits that merge the patch's value at `given` into the text's at `at`. */
export function merge(text: JsonText, at: number, patch: JsonText, given: number, edits: Edit[]): void {
  if (patch.kind(given) !== 'object' || text.kind(at) !== 'object') {
    const out = new Output()
    writeWithoutNulls(patch, given, out)
    edits.push({ from: at, to: text.end(at), bytes: out.bytes })
    return
  }
  const open = new Map(patch.children(given).map(name => [latin1(patch.name(name)), name]))
  const removed: { from: number; to: number }[] = []
  const members = text.children(at)
  for (const from of members) {
    const name = latin1(text.name(from))
    if (!open.has(name)) continue
    const value = patch.valueOf(open.get(name)!)
    open.delete(name)
    if (patch.kind(value) === 'null') removed.push({ from, to: text.end(from) })
    else merge(text, text.valueOf(from), patch, value, edits)
  }
  for (const edit of removals(text, removed)) edits.push(edit)
  const out = new Output()
  writeMembers(patch, open.values(), members.length > removed.length, out)
  const end = text.end(at) - 1
  if (out.bytes.length > 0) edits.push({ from: end, to: end, bytes: out.bytes })
}

function writeWithoutNulls(patch: JsonText, at: number, out: Output): void {
  if (patch.kind(at) !== 'object') {
    out.copy(patch, at, patch.end(at))
    return
  }
  out.write('{')
  writeMembers(patch, patch.children(at), false, out)
  out.write('}')
}

function writeMembers(patch: JsonText, names: Iterable<number>, followsOne: boolean, out: Output): void {
  for (const name of names) {
    const value = patch.valueOf(name)
    if (patch.kind(value) === 'null') continue
    if (followsOne) out.write(',')
    followsOne = true
    out.copy(patch, name, value)
    writeWithoutNulls(patch, value, out)
  }
}
