// The systems that the lab compares, and their configuration.
import { dirname, join } from 'node:path'
import { oracleProgram } from '../support/oracles.ts'

export interface System {
  title: string
  maker: 'holdfast' | 'valkey'
  /** Whether it promises to lose no acknowledged write, and never to have two writable primaries. */
  quorum: boolean
  server: readonly string[]
  sentinel: readonly string[]
  directives: readonly string[]
  /** The words after `SENTINEL FAILOVER name` that ask for a handover without loss. */
  handover: readonly string[]
}

const dist = join(import.meta.dirname, '../../dist')
const valkey = oracleProgram('valkey-9.1')

const holdfast = {
  maker: 'holdfast',
  server: [process.execPath, join(dist, 'server/main.js')],
  sentinel: [process.execPath, join(dist, 'sentinel/main.js')],
  handover: [],
} as const

export const systems = {
  quorum: {
    ...holdfast,
    title: 'Holdfast, quorum',
    quorum: true,
    directives: ['quorum-writes receipt', 'deployment-id lab'],
  },
  async: { ...holdfast, title: 'Holdfast, async', quorum: false, directives: [] },
  valkey: {
    title: 'Valkey 9.1',
    maker: 'valkey',
    quorum: false,
    server: [valkey],
    sentinel: [join(dirname(valkey), 'valkey-sentinel')],
    directives: [],
    handover: ['COORDINATED'],
  },
} as const satisfies Record<string, System>

export type SystemName = keyof typeof systems
