/* A sentinel does not vote twice, whatever has become of its file. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { startSentinel } from '../../support/servers.ts'
import { ask } from '../cli/tool.ts'

test('a vote outlasts an older version of the file, and its loss', async () => {
  const port = await freePort()
  const sentinel = await startSentinel({ config: `sentinel monitor m 127.0.0.1 ${port} 2` })
  const path = sentinel.configPath
  const [a, b] = ['a'.repeat(40), 'b'.repeat(40)]
  const vote = async (epoch: number, id: string) =>
    (await ask(sentinel, `SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 ${port} ${epoch} ${id}`))[1]
  await ask(sentinel, 'SENTINEL FLUSHCONFIG')
  const [older, id] = [readFileSync(path), await ask(sentinel, 'SENTINEL MYID')]
  for (const [n, harm] of [() => writeFileSync(path, older), () => rmSync(path)].entries()) {
    expect(await vote(n + 1, a)).toBe(a)
    await sentinel.kill9()
    harm()
    await sentinel.start()
    expect([await vote(n + 1, b), await ask(sentinel, 'SENTINEL MYID')]).toEqual(['*', id])
  }
})
