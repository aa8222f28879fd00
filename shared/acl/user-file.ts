/** The file named by `aclfile`: read at the start and by ACL LOAD, written by ACL SAVE. */

import { latin1, latin1Bytes } from '../bytes/text.ts'
import type { UserFile } from '../command/context.ts'
import { lookalikeIn, plainText, saysNothing, unreadableText } from '../config/edited-text.ts'
import { fromUtf8 } from '../config/split-args.ts'
import type { Log } from '../ports/log.ts'
import type { Users } from './users.ts'

export interface Files {
  /** The whole content, null when the file does not exist. */
  readFile(path: string): Uint8Array | null
  /** Replaces the file synchronously; returns null, or why that failed. */
  writeFile(path: string, bytes: Uint8Array): string | null
}

export function userFile(path: string, users: Users, files: Files, log: Log): UserFile {
  const name = fromUtf8(path)
  return {
    load() {
      const bytes = files.readFile(path)
      if (bytes === null) return `Error loading ACLs, opening file '${name}': No such file or directory`
      const text = plainText(latin1(bytes))
      const [unreadable] = remarksOn(text, name, unreadableText)
      if (unreadable !== undefined) return unreadable
      const lookalikes = remarksOn(text, name, line => (saysNothing(line) ? null : lookalikeIn(line)))
      const error = users.load(text, name)
      if (error !== null) return [...lookalikes, error].join('. ')
      for (const lookalike of lookalikes) log.warning(lookalike)
      return null
    },
    save() {
      const error = files.writeFile(path, latin1Bytes(users.text()))
      if (error !== null) log.warning(`Writing ACL file for ACL SAVE: ${error}`)
      return error === null
    },
  }
}

/** What `remark` says about the lines of a file, each with its place. */
function remarksOn(text: string, file: string, remark: (line: string) => string | null): string[] {
  return text.split('\n').flatMap((line, i) => {
    const said = remark(line)
    return said === null ? [] : [`${file}:${i + 1}: ${said}`]
  })
}
