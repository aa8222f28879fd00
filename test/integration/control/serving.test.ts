/* A primary in trouble still gets clients (/servingz), and the metric of the alert shows the trouble. */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { show } from '../../support/reply.ts'
import { startHoldfast } from '../../support/servers.ts'

const port = await freePort()
const control = `http://127.0.0.1:${port}`
const server = await startHoldfast({ args: ['--control-port', String(port)] })
const client = await server.connect()

const say = async line => show(await client.send(...line.split(' ')))

async function seen() {
  const metrics = await (await fetch(`${control}/metrics`)).text()
  const gauge = name => Number(new RegExp(`^holdfast_writes_${name} (\\d)$`, 'm').exec(metrics)[1])
  const serving = await fetch(`${control}/servingz?role=primary`)
  return {
    readyz: (await fetch(`${control}/readyz`)).status,
    servingz: serving.status,
    reason: (await serving.json()).reason,
    refused: gauge('refused'),
    paused: gauge('paused'),
  }
}

const WELL = { readyz: 200, servingz: 200, reason: 'loaded', refused: 0, paused: 0 }

async function expectRefusal(code) {
  expect(await say('SET k w')).toMatch(new RegExp(`^-${code} `))
  expect(await seen()).toEqual({
    ...WELL,
    readyz: 503,
    reason: expect.stringMatching(`^${code} `),
    refused: 1,
  })
  expect(await say('EXISTS k')).toBe(':1')
}

test.each(['noeviction', 'volatile-lru'])('over maxmemory with %s and no key that expires', async policy => {
  await say('SET k v')
  await say(`CONFIG SET maxmemory-policy ${policy} maxmemory 1`)
  await expectRefusal('OOM')
  expect(await say('DEL k')).toBe(':1')
  await say('CONFIG SET maxmemory 0')
  expect(await seen()).toEqual(WELL)
})

test('without its min-replicas', async () => {
  await say('SET k v')
  await say('CONFIG SET min-replicas-to-write 1')
  await expectRefusal('NOREPLICAS')
  await say('CONFIG SET min-replicas-to-write 0')
  expect(await seen()).toEqual(WELL)
})

test('after a failed save', async () => {
  const dump = join(server.directory, 'dump.rdb')
  mkdirSync(dump)
  await say('SET k v')
  await client.send('CONFIG', 'SET', 'save', '3600 1')
  await say('BGSAVE')
  await expect.poll(() => say('INFO persistence')).toContain('rdb_last_bgsave_status:err')
  await expectRefusal('MISCONF')
  rmSync(dump, { recursive: true })
  await say('SAVE')
  expect(await seen()).toEqual(WELL)
})

test('at maxclients', async () => {
  await say('CONFIG SET maxclients 1')
  expect(await seen()).toEqual({ ...WELL, readyz: 503, reason: 'all 1 of maxclients are in use' })
  await say('CONFIG SET maxclients 100')
})

test('while writes are paused', async () => {
  await say('CLIENT PAUSE 600000 WRITE')
  expect(await seen()).toEqual({ ...WELL, readyz: 503, reason: 'writes are paused', paused: 1 })
  await say('CLIENT UNPAUSE')
  expect(await seen()).toEqual(WELL)
})
