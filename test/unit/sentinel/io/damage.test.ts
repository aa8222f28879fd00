/* A sentinel's files on a bad disk, and under an operator's hands. */
import { chmodSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { rewriteState } from '../../../../sentinel/config/rewrite.ts'
import { faultOfConfig } from '../../../../sentinel/config/twin.ts'
import { ConfigFile, findSaved } from '../../../../sentinel/io/config-file.ts'
import { restoreConfigFile } from '../../../../sentinel/io/damage.ts'
import { directoriesOfEachTest } from '../../../integration/persistence/saving-fixture.ts'
import { flipped } from '../../../support/small-files.ts'

const newDirectory = directoriesOfEachTest()
const MONITOR = 'sentinel monitor m 10.0.0.1 6379 2'
const FIRST = `port 5000\n${MONITOR}\n`
const change = (old: string) => rewriteState(old, [MONITOR, 'sentinel config-epoch m 3'], null)
const read = (path: string) => (existsSync(path) ? readFileSync(path, 'latin1') : null)

async function saved(mode: number) {
  const dir = newDirectory()
  const path = join(dir, 'sentinel.conf')
  const told: string[] = []
  const warn = (text: string) => void told.push(text)
  writeFileSync(path, FIRST)
  chmodSync(path, mode)
  const file = new ConfigFile(path, { dir, warn })
  await file.update(change)
  const start = () => [restoreConfigFile(path, warn), findSaved(path, dir, warn)]
  return { path, told, file, start }
}

const HARMS = [
  text => flipped(text, text.indexOf('epoch m 3') + 8, 2),
  text => text.slice(0, 9).padEnd(text.length, '\0'),
  text => text.slice(0, -6),
  () => '',
  () => null,
]

describe.each([
  ['the configuration file', 0o644, ''],
  ['the state file', 0o444, '.state'],
])('%s', (_, mode, ending) => {
  test.each([
    ['a start', ''],
    ['the scrub', ''],
    ['the scrub', '.twin'],
  ])('is repaired by %s%s', async (how, twin) => {
    for (const harm of HARMS) {
      const { path, told, file, start } = await saved(mode)
      const place = path + ending + twin
      const lines = () => read(place)!.replace(/^#.*/gm, '')
      const [sound, bad] = [lines(), harm(read(place))]
      if (bad === null) rmSync(place)
      else writeFileSync(place, bad, 'latin1')
      for (let n = 0; n < 2; n++) await (how === 'a start' ? start() : file.scrub())
      expect(told).toEqual([expect.stringContaining(`Damage found in ${place}: `)])
      expect([lines(), read(`${place}.damaged`)]).toEqual([sound, bad])
    }
  })
})

test('without a sound copy of the state file, the start is refused', async () => {
  const { path, start } = await saved(0o444)
  writeFileSync(`${path}.state`, HARMS[0](read(`${path}.state`)))
  rmSync(`${path}.state.twin`)
  expect(start).toThrow(/sentinel.conf.state is damaged: .* Remove both/)
})

test.each([
  ['one bit of a setting', text => text.replace('6379 2', '6379 3')],
  ['the first text', () => FIRST],
  ['the first text without its line end', () => FIRST.trim()],
  ['the last line removed', text => text.replace(/.*\n$/, '')],
  ['a line in the style of Windows', text => `\xef\xbb\xbf${text}timeout 1\n`.replaceAll('\n', '\r\n')],
])('%s is an edit, unless nobody has written the file', (_, edit) => {
  const sound = { text: change(FIRST), mark: 'a' }
  const faults = ['b', 'a'].map(mark => faultOfConfig({ text: edit(sound.text), mark }, sound))
  expect(faults).toEqual([null, 'it has changed without a write'])
})
