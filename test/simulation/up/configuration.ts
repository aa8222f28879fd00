/* What `holdfast up --maxmemory` writes for a new appliance: its own code runs in a temporary directory. */
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { writeProxyConfig } from '../../../cli/appliance/proxy-setup.ts'
import { writeNodeFiles } from '../../../cli/appliance/up.ts'
import { Access, topicOf } from '../../../cli/core/local/access.ts'
import { identifyProxy } from '../../../cli/core/local/identity.ts'
import { layout, masterName, proxyIn } from '../../../cli/core/local/layout.ts'
import { USUAL } from '../../../cli/core/local/wording.ts'
import { quoteIfNeeded } from '../../../shared/config/split-args.ts'
import { USUAL_LIMIT } from '../scenarios/strains.ts'
import type { Written } from '../world/host.ts'

/** They have addresses on loopback, while each simulated process has a host of its own. */
const LEFT_OUT = ['bind', 'sentinel monitor', 'sentinels']
/** `up` draws their values, and a run must repeat. */
const DRAWN = ['deployment-id', 'sentinel deployment-id', 'masterauth', 'sentinel auth-pass', 'control-token']

const known = new Map<string, Promise<Written>>()

/** `mode` is that of `--quorum-writes`. */
export function writtenByUp(mode: string, shards: number): Promise<Written> {
  return known.getOrInsertComputed(`${mode} ${shards}`, async () => {
    const { path, remove } = mkdtempDisposableSync(join(tmpdir(), 'holdfast-sim-'))
    try {
      const plan = layout({ ...USUAL, shards }, path, mode)
      const wishes = { lines: [['maxmemory', `${USUAL_LIMIT}`]], pems: null, model: undefined }
      // Otherwise the environment could give passwords.
      await writeNodeFiles(plan, { data: path, password: '', sentinelPassword: '' }, wishes, 'holdfast')
      const server = linesOf(plan.nodes[0])
      if (shards > 0) return { server, sentinel: [], proxy: [] }
      writeProxyConfig(plan, USUAL.port)
      identifyProxy(plan)
      const sentinel = linesOf(plan.nodes.find(({ kind }) => kind === 'sentinel'))
      return { server, sentinel, proxy: linesOf(proxyIn(path)) }
    } finally {
      remove()
    }
  })
}

function linesOf(program): string[] {
  return new Access(program).lines
    .filter(line => !LEFT_OUT.includes(topicOf(line)))
    .map(line => (DRAWN.includes(topicOf(line)) ? line.with(-1, 'd') : line))
    .map(line => line.map(word => (word === masterName ? 'm' : quoteIfNeeded(word))).join(' '))
}
