/* Each rule of the judge fails when a job does harm behind its back, or a tool misbehaves. */
import { expect, test } from 'vitest'
import { type Job, jobsOf } from './manual/jobs.ts'
import { LAP, pairsOf, planFrom } from './plan.ts'
import type { Scene } from './scene.ts'
import { simulate } from './simulated/modes.ts'
import type { Exit } from './testbed.ts'

/** From now on this stands between the operator and the program. */
function intercept(
  { bed }: Scene,
  instead: (args: string[], run: (args: string[]) => Promise<Exit>) => Promise<Exit>,
): void {
  const holdfast = bed.holdfast.bind(bed)
  bed.holdfast = (args, typing) => instead([...args], given => holdfast(given, typing))
}

const sending =
  (...words: string[]): Job =>
  async scene =>
    void (await scene.request(...words))

/** Drains a host after a dry run, for which the program gets other arguments. */
const dryRunWith =
  (change: (args: string[]) => string[]): Job =>
  async (scene, operator, site) => {
    intercept(scene, (args, run) => run(args.includes('--dry-run') ? change(args) : args))
    operator.manner = 'dry-run'
    await operator.change(operator.at(site, 'members', 'drain', '10.0.2.2'))
  }

const refusing =
  (stderr: string): Job =>
  async (scene, operator) => {
    intercept(scene, async (args, run) =>
      args[0] === 'verify' ? { code: 1, stdout: '', stderr } : run(args),
    )
    await operator.overcome(['verify'])
  }

const HARMS: [rule: string, message: string, harm: Job][] = [
  [
    'job',
    'exits with 1',
    async (_, operator, site) => void (await operator.change(operator.at(site, 'user', 'delete', 'x'))),
  ],
  [
    'repeat',
    'no user x',
    async (scene, operator, site) => {
      await scene.request('ACL', 'SETUSER', 'x')
      operator.manner = 'twice'
      await operator.change(operator.at(site, 'user', 'delete', 'x'))
    },
  ],
  ['dry run', 'it has changed', dryRunWith(args => args.slice(0, -1))],
  ['dry run', 'the plans differ', dryRunWith(args => args.with(2, '10.0.3.2'))],
  ['refusal', 'names no command', refusing('No.')],
  ['refusal', '"holdfast members mend" exits with 1', refusing('Run "holdfast members mend".')],
  ['writers', 'WRONGTYPE', sending('SET', 'list:0', 'text')],
  ['writers', 'is closed', sending('CLIENT', 'KILL', 'USER', 'default')],
  ['exactly once', 'lacks 0', sending('LPOP', 'list:1')],
  ['exactly once', 'twice', sending('RPUSH', 'list:1', '0')],
  ['exactly once', 'out of order', sending('LMOVE', 'list:1', 'list:1', 'LEFT', 'RIGHT')],
  ['data', 'cart is null', async ({ strings }) => void strings.set('cart', 'right')],
  ['settings', 'has maxmemory 0', async ({ settings }) => void settings.set('maxmemory', '1')],
  ['logins', 'WRONGPASS', async ({ users }) => void users.set('shop', 'sesame')],
  ['logins', 'with OK', async ({ revoked, password }) => void revoked.push(['default', password])],
  ['status', 'the mode as [fsync]', sending('CONFIG', 'SET', 'quorum-writes', 'fsync')],
  [
    'status',
    'healthy while a host is lost',
    async (scene, operator, site) => {
      await scene.bed.sleep(5000)
      const healthy = await operator.type(operator.at(site, 'status', '--json'))
      intercept(scene, async (args, run) => (args[0] === 'status' ? healthy : run(args)))
    },
  ],
  [
    'alarm',
    'replica-down',
    async (scene, _, site) => {
      const { unit } = scene.members(site, 'server')[2]
      await unit.stop('SIGKILL')
      await scene.bed.sleep(45_000)
      await unit.start()
    },
  ],
  [
    'webhook',
    'it has not got',
    async (_, __, { directives }) => void directives.set('journal-webhook', 'none'),
  ],
  [
    'survival',
    'nothing is written',
    async (scene, _, { hosts: [first, second, third] }) => {
      const losePower = first.losePower.bind(first)
      first.losePower = async () => {
        for (const unit of second.units) await unit.stop('SIGKILL')
        await losePower()
      }
      scene.retireWriter(third)
    },
  ],
]

test.each(HARMS)('the rule "%s" fails with: %s', { tags: 'release' }, async (rule, message, harm) => {
  const { violation } = await simulate(planFrom(1, 'verify'), { verify: harm })
  expect([violation?.rule, violation?.message]).toEqual([rule, expect.stringContaining(message)])
})

test.each([0, 1])('lap %i of the mode job-pairs has every ordered pair', lap => {
  const plans = Array.from({ length: LAP }, (_, at) => pairsOf(lap * LAP + at + 1))
  const pairs = plans.flatMap(({ steps }) => {
    const jobs = steps.flatMap(step => ('jobs' in step ? step.jobs : []))
    return jobs.slice(1).map((job, at) => `${jobs[at]} ${job}`)
  })
  expect(new Set(pairs).size).toBe(Object.keys(jobsOf(plans[0].variant)).length ** 2)
})

test.each(['failure', 'failover:thrice', 'renew', 'shards switch'])('the steps "%s" are refused', words => {
  expect(() => planFrom(1, words)).toThrow('STEPS has no')
})
