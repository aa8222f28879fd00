/* A pod's note of the last primary, on a bad disk. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { noteNow, primaryNotes } from '../../../cli/kubernetes/last-primary.ts'
import type { Pod } from '../../../cli/kubernetes/pod.ts'
import { directoriesOfEachTest } from '../../integration/persistence/saving-fixture.ts'
import { damagesOf } from '../../support/small-files.ts'

const newDirectory = directoriesOfEachTest()

test('a damaged note is restored, and one of an earlier release stays', () => {
  const pod = { dataDirectory: newDirectory(), host: 'd-0', port: 6379 } as Pod
  const path = join(pod.dataDirectory, 'last-primary')
  const read = () => readFileSync(path, 'latin1')
  const startWith = (text: string | null) => {
    const told: string[] = []
    if (text === null) rmSync(path)
    else writeFileSync(path, text, 'latin1')
    primaryNotes(pod, line => told.push(line))
    return [told.length, read()]
  }
  noteNow(pod)
  const older = read()
  noteNow({ ...pod, host: 'd-1' })
  const sound = read()
  expect(sound).toMatch(/^\S+ d-1 6379 \d+\n$/)
  const some = [...damagesOf(sound.trim())].filter((_, n) => n % 7 === 0)
  for (const bad of [null, older, ...some]) expect(startWith(bad)).toEqual([1, sound])
  expect(startWith('d-2 6379 5\n')).toEqual([0, 'd-2 6379 5\n'])
})
