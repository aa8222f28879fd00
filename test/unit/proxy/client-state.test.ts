/* What the proxy keeps of a client's settings, to restore them on the next primary. */
import { expect, test } from 'vitest'
import { ClientState } from '../../../proxy/core/client-state.ts'

function restored(lines: string[]): string[] {
  const state = new ClientState(() => 0)
  for (const line of lines)
    state.apply({ number: 1, kind: 'setting', name: 'CLIENT', words: line.split(' '), at: 0 })
  return state.requests(0).map(words => words.join(' '))
}

test('CLIENT TRACKING is kept once, however often and in whatever words it is repeated', () => {
  const lines = Array.from({ length: 100 }, (_, n) => `CLIENT TRACKING ON${' noloop'.repeat(n)}`)
  expect(restored(lines)).toEqual(['CLIENT TRACKING ON NOLOOP'])
})

test('its prefixes add up, and the last options count', () => {
  const options = ['BCAST PREFIX a NOLOOP', 'PREFIX b bcast PREFIX prefix', 'BCAST REDIRECT 7']
  expect(restored(options.map(each => `CLIENT TRACKING ON ${each}`))).toEqual([
    'CLIENT TRACKING ON BCAST PREFIX a PREFIX b PREFIX prefix',
    'CLIENT TRACKING ON BCAST REDIRECT 7',
  ])
})
