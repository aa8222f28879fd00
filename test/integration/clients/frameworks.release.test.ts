/*
 * Applications of Redis OM, LangChain, LangGraph and RedisVL (frameworks/) create their indexes and data.
 * Then the primary is killed, and they start again on its successor, where they find everything and go on.
 */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeAll, describe, expect, test } from 'vitest'
import {
  type Appliance,
  agreedPrimary,
  expectEqual,
  startAppliance,
  untilWhole,
} from '../../support/appliance.ts'
import { oraclesDirectory } from '../../support/oracles.ts'
import { node } from '../../support/programs.ts'
import type { ServerProcess } from '../../support/server-process.ts'
import '../../support/servers.ts'

const run = promisify(execFile)
const file = (name: string) => join(import.meta.dirname, 'frameworks', name)
const inNode = (name: string) => [node, file(name), join(oraclesDirectory, 'frameworks')]
const APPLICATIONS = {
  'Redis OM': inNode('redis-om.mjs'),
  LangChain: inNode('langchain.mjs'),
  LangGraph: inNode('langgraph.mjs'),
  RedisVL: [join(oraclesDirectory, 'redisvl/bin/python'), '-B', file('redisvl_app.py')],
}

let appliance: Appliance
let primary: ServerProcess

beforeAll(async () => {
  await run(join(import.meta.dirname, '../../../.ci/prepare'), ['frameworks'])
  appliance = await startAppliance('quorum-writes receipt')
  primary = await agreedPrimary(appliance)
})

describe.each(['before', 'after'])('%s a failover', phase => {
  beforeAll(async () => {
    if (phase === 'before') return
    const killed = primary
    await killed.kill9()
    await agreedPrimary(appliance, killed)
    await killed.start()
    primary = await untilWhole(appliance)
  })

  test.for(Object.entries(APPLICATIONS))('%s', async ([, [program, ...args]], { skip }) => {
    skip(!existsSync(program!), 'there is no micromamba')
    const ended = run(program!, [...args, `redis://127.0.0.1:${primary.port}`, phase], { timeout: 90_000 })
    await expect(ended).resolves.toBeDefined()
  })

  test('the replicas have the same data', () => expectEqual(appliance, primary))
})
