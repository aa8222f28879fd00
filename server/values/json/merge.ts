/** JSON Merge Patch (RFC 7396), as edits. */
import { type Edit, removals } from './documents.ts'
import { Members } from './members.ts'
import { Output } from './output.ts'
import type { JsonText } from './text.ts'

/** Adds the edits that merge the patch's value at `given` into the text's at `at`. */
export function merge(text: JsonText, at: number, patch: JsonText, given: number, edits: Edit[]): void {
  if (patch.kind(given) !== 'object') {
    edits.push({ from: at, to: text.end(at), bytes: patch.slice(given, patch.end(given)) })
    return
  }
  if (text.kind(at) !== 'object') {
    const out = new Output()
    writeWithoutNulls(patch, given, out)
    edits.push({ from: at, to: text.end(at), bytes: out.bytes })
    return
  }
  const open = new Members(patch, given)
  const removed: { from: number; to: number }[] = []
  let members = 0
  let unmatched = patch.size(given)
  for (let from = text.first(at); from >= 0 && unmatched > 0; from = text.after(text.end(from)), members++) {
    const name = open.take(text.name(from))
    if (name < 0) continue
    unmatched--
    const value = patch.valueOf(name)
    if (patch.kind(value) === 'null') removed.push({ from, to: text.end(from) })
    else merge(text, text.valueOf(from), patch, value, edits)
  }
  for (const edit of removals(text, removed)) edits.push(edit)
  const out = new Output()
  writeMembers(patch, given, open, members > removed.length, out)
  const end = text.end(at) - 1
  if (out.bytes.length > 0) edits.push({ from: end, to: end, bytes: out.bytes })
}

function writeWithoutNulls(patch: JsonText, at: number, out: Output): void {
  if (patch.kind(at) !== 'object') {
    out.copy(patch, at, patch.end(at))
    return
  }
  out.write('{')
  writeMembers(patch, at, null, false, out)
  out.write('}')
}

/** Those that are still `open`, or else all. */
function writeMembers(
  patch: JsonText,
  object: number,
  open: Members | null,
  followsOne: boolean,
  out: Output,
): void {
  for (let name = patch.first(object); name >= 0; name = patch.after(patch.end(name))) {
    const value = patch.valueOf(name)
    if (patch.kind(value) === 'null' || (open !== null && open.take(patch.name(name)) < 0)) continue
    if (followsOne) out.write(',')
    followsOne = true
    out.copy(patch, name, value)
    writeWithoutNulls(patch, value, out)
  }
}
