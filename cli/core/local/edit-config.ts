/* Changes the files of a node that does not run. */
import { chmodSync } from 'node:fs'
import { aroundStamp, NEW_PASSWORDS, type SavedState } from '../../../server/shared-config/state-file.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { RewriteText } from '../../../shared/config/rewrite.ts'
import { quoteIfNeeded } from '../../../shared/config/split-args.ts'
import { stamped, TWIN } from '../../../shared/disk/checked-text.ts'
import { readChecked } from '../../../shared/io/disk/checked-files.ts'
import { readEdited } from '../../../shared/io/disk/config-files.ts'
import { writeFileNow } from '../../../shared/io/disk/small-files.ts'
import { Mistake } from '../errors/mistake.ts'
import { type Access, type Line, topicOf } from './access.ts'
import type { Program } from './layout.ts'

export const PRIVATE = 0o700

/**
 * The lines replace those about the same topics. Any of them may hold a secret.
 * @param dropped topics whose lines go
 */
export function writeLines(
  { configPath, directory }: Program,
  lines: readonly Line[],
  dropped: readonly string[] = [],
): void {
  const file = new RewriteText(readEdited(configPath), topicOf)
  for (const topic of dropped) file.settle(topic)
  for (const line of lines) file.put(topicOf(line), line.map(quoteIfNeeded).join(' '), true)
  chmodSync(directory, PRIVATE)
  replace(configPath, file.text())
}

/**
 * With `shared-config` the file then overrules earlier commands about these topics, even if it says what it
 * has always said.
 * @param keys `user shop`, `setting maxmemory`
 */
export function markEdited(access: Access, keys: readonly string[]): void {
  changeUnedited(access, keys, () => [])
}

/** The same for only the passwords of `default`. */
export function markPasswordsEdited(access: Access): void {
  changeUnedited(access, ['user default'], values => [...values, NEW_PASSWORDS])
}

function changeUnedited(
  { sharedState: state, statePath }: Access,
  keys: readonly string[],
  change: (values: readonly string[]) => readonly string[],
): void {
  if (state === null) return
  const unedited = state.unedited.map(([key, values]): [string, readonly string[]] => [
    key,
    keys.includes(key) ? change(values) : values,
  ])
  writeSharedState(statePath, { ...state, unedited })
}

export function writeSharedState(path: string, state: SavedState): void {
  const text = stamped(aroundStamp(state), (readChecked(path)?.serial ?? 0) + 1)
  for (const copy of [path, path + TWIN]) replace(copy, text, path)
}

export function replace(path: string, text: string, like: string = path): void {
  const failure = writeFileNow(path, latin1Bytes(text), { like })
  if (failure !== null) throw new Mistake(`Cannot write ${path}: ${failure}.`)
}
