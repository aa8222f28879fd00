/* Edits the paths and ports in a release's small files, so that each that had a right checksum keeps one. */
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { crc32 } from 'node:zlib'

/** As 0.5.0 computes it. The product's code would hide a change of the format. */
function summed(text: string): string {
  return text.replace(/^(.*crc32:\d+:)[\da-f]{8}(.*)$/s, (_, head, tail) => {
    const sum = crc32(Buffer.from(head + tail, 'latin1'))
    return head + sum.toString(16).padStart(8, '0') + tail
  })
}

export function editSmallFiles(directories: string, edit: (text: string, directory: string) => string): void {
  for (const path of globSync(join(directories, '*.{conf,state,twin}'))) {
    const text = readFileSync(path, 'latin1')
    const edited = edit(text, dirname(path))
    writeFileSync(path, summed(text) === text ? summed(edited) : edited, 'latin1')
  }
}
