/* What can fail now, and the conditions of members, from what an observer has heard. */
import { once } from 'node:events'
import { createServer } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { withProxiesTried } from '../../../cli/core/deployment/proxies.ts'
import { proxyCells } from '../../../cli/core/output/status-lines.ts'
import { heirIn } from '../../../cli/jobs/failover/failover.ts'
import { describeOutlook } from '../../../cli/jobs/status/outlook.ts'
import { withoutBystanders } from '../../../shared/health/bystanders.ts'
import { withClock } from '../../../shared/health/clocks.ts'
import { clusterRoster, ofCluster } from '../../../shared/health/cluster.ts'
import { deploymentVerdict } from '../../../shared/health/deployment.ts'
import { LAG_LIMITS } from '../../../shared/health/observation.ts'
import { replicaRow, serverRow } from '../../../shared/health/report.ts'
import { whatCanFail } from '../../../shared/health/resilience.ts'
import { outlookOf } from '../../../shared/health/roster.ts'

const SILENT = new Error('It does not answer.')

/** A host is a letter. Its server has the port 1, its sentinel 2, and its proxy 3. */
const USUAL = {
  voters: 'abc',
  learners: '',
  unlisted: '',
  sentinels: 'abc',
  proxies: 'abc',
  quorum: 2,
  hasRecord: true,
  hasSet: true,
  /** Hosts, or addresses. */
  down: [] as string[],
  drained: '',
  machines: {},
  proxyState: 'ok',
  /** By host, or `all`. */
  infos: {},
  master: {},
}

function observed(given: Partial<typeof USUAL>) {
  const plan = { ...USUAL, ...given }
  const isDown = (host, port) => plan.down.includes(host) || plan.down.includes(`${host}:${port}`)
  const entries = (hosts, kind, port, role?) =>
    [...hosts].map(host => ({
      kind,
      host,
      port,
      role,
      machine: plan.machines[host],
      drained: plan.drained.includes(host),
    }))
  const members = [
    ...entries(plan.voters, 'server', 1, 'voter'),
    ...entries(plan.learners, 'server', 1, 'learner'),
    ...entries(plan.sentinels, 'sentinel', 2),
    ...entries(plan.proxies, 'proxy', 3),
  ]
  const record = plan.hasRecord ? { id: 'shop', generation: 1, version: 1, members } : null
  const set = [...plan.voters].map((host, at) => [
    `quorum_member${at}`,
    `id=${host},ip=${host},port=1,state=online`,
  ])
  const infoOf = (host, at) => ({
    loading: '0',
    ...(at === 0 ? { role: 'master' } : { role: 'slave', master_link_status: 'up' }),
    ...(record && {
      deployment_id: 'shop',
      deployment_state: at === 0 ? 'confirmed' : 'recorded',
      deployment_record: JSON.stringify(record),
    }),
    ...(plan.hasSet && {
      ...Object.fromEntries(set),
      quorum_mode: 'receipt',
      quorum_member_id: host,
      quorum_generation: '1',
      quorum_intact: '1',
      quorum_state: at === 0 ? 'leader' : 'follower',
      quorum_members_needed: `${(set.length >> 1) + 1}`,
    }),
    ...(plan.infos[host] ?? plan.infos.all),
  })
  const row = (ip, port) => ({ ip, port: `${port}`, runid: ip, flags: isDown(ip, port) ? 's_down' : '' })
  const hosts = [...(plan.voters + plan.learners + plan.unlisted)]
  const viewOf = id => ({
    id,
    record,
    info: {},
    primary: { ...row(hosts[0], 1), quorum: `${plan.quorum}`, ...plan.master },
    replicas: hosts.slice(1).map(host => row(host, 1)),
    sentinels: [...plan.sentinels.replace(id, '')].map(host => row(host, 2)),
    proxies: [...plan.proxies].map(host => ({
      ...row(host, 3),
      state: isDown(host, 3) ? 'down' : plan.proxyState,
    })),
    noQuorum: null,
  })
  const sentinels = [...plan.sentinels].map(host => ({
    where: `${host}:2`,
    answer: isDown(host, 2) ? SILENT : viewOf(host),
  }))
  const servers = hosts.map((host, at) => ({
    where: `${host}:1`,
    answer: isDown(host, 1) ? SILENT : infoOf(host, at),
  }))
  return { name: 'm', newest: sentinels[0].answer, sentinels, servers }
}

const judge = given => deploymentVerdict(observed(given))
const codesOf = ({ problems }) => problems.map(({ code }) => code)
const said = (given, wanted) => judge(given).problems.find(({ code }) => code === wanted)?.message

const REPEAT = 'If a "holdfast members" command was interrupted, repeat that instead.'
const FIVE = { voters: 'abcde', sentinels: 'abcde', proxies: 'abcde' }
const needing = (n: number) => ({
  infos: { all: { min_slaves_good_slaves: '2', deployment_min_replicas: `${n}` } },
})
const ONE_MACHINE = { machines: { a: 'm', b: 'm', c: 'm' } }

test.each([
  [{}, 'any one host', false],
  [FIVE, 'any 2 hosts', false],
  [{ ...FIVE, down: ['e'] }, 'any one host', true],
  [{ down: ['c:1'] }, 'only c', true],
  [{ down: ['c:1'], hasSet: false }, 'any one host', false],
  [{ down: ['c:1'], learners: 'd' }, 'only c or d', true],
  [{ down: ['d'], learners: 'd' }, 'any one host', false],
  [{ down: ['b:1'], voters: 'ab', learners: 'c', hasSet: false }, 'only b or c', true],
  [{ down: ['c:2'] }, 'only c', true],
  [{ down: ['c:3'] }, 'any one host', false],
  [{ down: ['c:3'], drained: 'b' }, 'only b or c', true],
  [{ down: ['b:2', 'c:2'] }, 'nothing, with too few sentinels for a failover', false],
  [needing(1), 'any one host', false],
  [needing(2), 'no host', false],
  [{ ...needing(2), learners: 'd' }, 'any one host', false],
  [{ ...needing(1), down: ['c:1'], hasSet: false }, 'only c', true],
  [{ quorum: 3 }, 'no host', false],
  [{ proxies: 'a' }, 'only b or c', false],
  [{ proxies: 'a', down: ['c'] }, 'no other host, with c down', true],
  [{ down: ['c:1', 'c:2'] }, 'no other host, with c down', true],
  [{ machines: { a: 'm', b: 'm' } }, 'only c', false],
  [ONE_MACHINE, 'no host, because everything runs on one', false],
  [{ ...ONE_MACHINE, down: ['c'] }, 'no host, because everything runs on one', false],
])('%j: %s can fail; less than planned: %s', (given, answer, isFragile) => {
  const verdict = judge(given)
  expect([whatCanFail(verdict.resilience, verdict.members), codesOf(verdict).includes('fragile')]).toEqual([
    answer,
    isFragile,
  ])
  expect(verdict.status === 'healthy').toBe(
    !('down' in given) && !('machines' in given) && !/^(no host|only b or c)$/.test(answer),
  )
})

test.each([
  [{ quorum: 3 }, '"holdfast cli a:2 sentinel set m quorum 2" and'],
  [needing(2), 'config set min-replicas-to-write'],
  [{ proxies: 'a' }, 'Start a proxy on another host.'],
  [{ voters: 'ab', learners: 'c' }, 'one voter each'],
  [{ sentinels: 'ab' }, 'one sentinel each'],
  [{ ...FIVE, machines: { a: 'm', b: 'm', c: 'm' } }, 'The loss of m would'],
])('with %j, one host is a single point of failure', (given, words) => {
  expect(judge(given).problems).toMatchObject([
    { code: 'single-point', message: expect.stringContaining(words) },
  ])
})

const having = (code: string, severity = 'critical') => ({
  health_status: severity,
  health_condition0: `code=${code},severity=${severity},detail=x`,
})

test.each([
  [{ down: ['c'] }, ['host-down']],
  [{ down: ['a'], sentinels: 'bca' }, ['host-down']],
  [{ down: ['b', 'c'] }, ['host-down', 'host-down']],
  [{ down: ['c:1'] }, ['replica-down']],
  [{ proxies: 'ab', down: ['a:3', 'b:3'] }, ['no-proxy']],
  [{ down: ['c'], infos: { a: having('out-of-memory') } }, ['out-of-memory', 'host-down']],
  [{ down: ['c', 'b:3'] }, ['host-down', 'proxy-down']],
  [{ down: ['c'], infos: { b: { master_link_status: 'down' } } }, ['host-down', 'link-down']],
  [{ infos: { all: having('webhook-failing', 'warning') } }, ['webhook-failing']],
])('the causes of %j are %j, and no problem is lost', (given, codes) => {
  const { causes, problems } = judge(given)
  expect(causes.map(({ code }) => code)).toEqual(codes)
  const all = causes.flatMap(({ effects, ...cause }) => [cause, ...effects])
  expect(new Set(all)).toEqual(new Set(problems))
})

test.each([
  ['b', 'restart the replica c:1 with Holdfast 0.10.0.'],
  ['bc', 'run "holdfast failover", and then restart the primary a:1'],
])('with %s upgraded, a note names the next step', (hosts, step) => {
  const upgraded = [...hosts].map(host => [host, { holdfast_version: '0.10.0' }])
  const verdict = judge({ infos: { all: { holdfast_version: '0.4.0' }, ...Object.fromEntries(upgraded) } })
  expect(verdict).toMatchObject({ status: 'healthy', notes: [{ remedy: expect.stringContaining(step) }] })
})

test.each([
  ['old', []],
  ['refused', ['proxy-password']],
])('a proxy whose login is %s: %j', (login, codes) => {
  const seen = observed({})
  seen.newest.proxies[1].login = login
  expect(codesOf(deploymentVerdict(seen))).toEqual(codes)
})

test('a quorum that cannot be reached is lowered, but never that of a lone sentinel', () => {
  expect(said({ quorum: 4 }, 'no-quorum')).toContain('sentinel set m quorum 2')
  expect(said({ sentinels: 'a' }, 'no-quorum')).toContain('Start the sentinels')
})

test('a dead sentinel counts until it is removed, in the way that the deployment has for it', () => {
  const given = { voters: 'abd', sentinels: 'abcd', proxies: '', down: ['c'] }
  const facts = 'The loss of a or b or d would leave too few sentinels for a failover. Start c:2.'
  expect(said({ ...given, hasRecord: false }, 'fragile')).toMatch(new RegExp(`^${facts}.*SENTINEL RESET`))
  expect(said(given, 'fragile')).toBe(
    `${facts} If c is gone for good, run "holdfast members replace c <new>" or "holdfast members remove c". ${REPEAT}`,
  )
  expect(said({ down: ['c:2'] }, 'fragile')).toMatch(/members replace c:2 <new>"\. If a/)
})

test.each([true, false])(
  'a sentinel that is asked as localhost is on its own host (record: %s)',
  hasRecord => {
    const seen = observed({ hasRecord })
    seen.sentinels[0].where = 'localhost:2'
    const { resilience, problems } = deploymentVerdict(seen)
    expect([resilience.machines.map(({ name }) => name), problems]).toEqual([['a', 'b', 'c'], []])
  },
)

test('nothing is promised while the servers refuse to be asked', () => {
  const seen = observed({})
  for (const server of seen.servers) server.answer = Object.assign(new Error('NOAUTH.'), { isRefusal: true })
  expect(deploymentVerdict(seen).resilience).toBeNull()
})

test('status names learners, drained members and the hosts that must not fail', () => {
  expect(describeOutlook(judge({ learners: 'd', drained: 'c', proxies: 'a' }), [])).toEqual([
    '  learners: d:1',
    '  drained: c:1, c:2',
    '  what can fail now: only b or c or d',
    '    The loss of a would leave no proxy.',
  ])
})

test.each([
  [{ down: ['c:3'] }, ['proxy-down']],
  [{ proxies: 'a', down: ['a:3'] }, ['no-proxy', 'proxy-down', 'single-point']],
  [{ proxies: 'a', proxyState: 'unready' }, ['no-proxy', 'proxy-unready', 'single-point']],
  [{ proxies: 'c', drained: 'c', proxyState: 'drained' }, ['no-proxy', 'single-point']],
  [{ proxyState: 'unready', down: ['a:1'], hasSet: false }, ['primary-down']],
  [{ voters: 'a', learners: 'bc', hasSet: false }, ['nobody-promotable']],
  [{ unlisted: 'd', down: ['d'] }, []],
  [{ unlisted: 'd' }, ['not-a-member']],
  [{ unlisted: 'd', infos: { d: { deployment_id: undefined } } }, []],
  [{ master: { 'unlisted-sentinels': 'x:2' } }, ['not-a-member']],
  [{ master: { strangers: 'x:2,y:2' } }, ['stranger', 'stranger']],
  [{ hasRecord: false, infos: { all: { deployment_state: 'unrecorded' } } }, ['not-recorded']],
])('%j: %j', (given, codes) => {
  expect(codesOf(judge(given))).toEqual(codes)
})

test('a proxy is up if any sentinel hears it', () => {
  const seen = observed({})
  for (const proxy of seen.newest.proxies) proxy.state = 'down'
  expect(codesOf(deploymentVerdict(seen))).toEqual([])
})

const BLANK = {
  deployment_id: 'shop',
  deployment_state: 'unfounded',
  deployment_record: undefined,
  quorum_state: 'forming',
  quorum_member_id: 'new',
  quorum_generation: '0',
}

test.each([
  [{ hasRecord: false, infos: { all: BLANK } }, 'not-founded', ['members found <hosts>']],
  [{ hasRecord: false, infos: { all: { ...BLANK, deployment_state: 'outsider' } } }, 'outsider', null],
  [{ infos: { a: BLANK } }, 'outsider', null],
  [{ infos: { all: BLANK }, down: ['c'] }, 'outsider', null],
  [{ infos: { all: BLANK } }, 'outsider', ['members found --accept-loss']],
])('an empty primary is told to found only if no data can be left: %#', (given, code, advice) => {
  const verdict = judge(given)
  expect([codesOf(verdict)[0], verdict.takesWrites]).toEqual([code, false])
  expect(verdict.resilience.tolerated).toBe(0)
  expect(
    JSON.stringify(verdict, ['problems', 'message']).match(/members found[^\\]*|accept-loss|quorum leave/g),
  ).toEqual(advice)
})

test.each([
  ['abc bca cab', {}, 'any one host', []],
  ['abc acb cab', {}, 'any one host', []],
  ['abc bca cab', { hasSet: false }, 'any one host', []],
  ['abc acb cab', { hasSet: false }, 'only b or c', ['primaries-gathered']],
  ['abc def', { down: ['f'] }, 'only a or b or c', ['replica-down', 'fragile']],
  ['abc def', { down: ['f'], hasRecord: false }, 'only a or b or c', ['replica-down', 'fragile']],
  [
    'abc bca cab',
    { ...ONE_MACHINE, hasSet: false },
    'no host, because everything runs on one',
    ['single-point'],
  ],
])('the shards %s, %j: %s can fail', (layout, given, answer, codes) => {
  const seen = ({ answer }) => ({ isDown: answer === SILENT, isLinked: null })
  const shards = layout.split(' ').map(voters => {
    const { servers } = observed({ ...given, voters })
    const [first, ...others] = servers
    const replicas = others.map(each => replicaRow(each, first, seen(each), null))
    return { slotCount: 8192, servers, primary: serverRow(first, seen(first)), replicas }
  })
  const { resilience, members } = outlookOf(clusterRoster(shards))
  expect(whatCanFail(resilience, members)).toBe(answer)
  expect(codesOf({ problems: [...ofCluster({ shards, down: [] }, '', LAG_LIMITS)] })).toEqual(codes)
})

test.each([
  ['xyz', [], 'Any one zone can fail: x, y, z.', []],
  ['xxx', [], 'Everything runs in the zone x.', []],
  ['xxy', [], null, ['single-zone']],
  ['xy', [], null, []],
  ['xyz', ['c'], 'The loss of the zone x or the zone y would leave no majority of the voters', null],
])('hosts in the zones %s, with %j down', (zones, down, sentence, codes) => {
  const infos = Object.fromEntries([...zones].map((zone, at) => ['abc'[at], { holdfast_zone: zone }]))
  const verdict = judge({ infos, down })
  const lines = describeOutlook(verdict, verdict.problems).filter(line => line.includes('zone'))
  expect(lines).toEqual(sentence === null ? [] : [expect.stringContaining(sentence)])
  if (codes !== null) expect(codesOf(verdict)).toEqual(codes)
  if (codes?.length) expect(verdict.problems[0].message).toContain('The loss of the zone x would leave')
})

test('a new first host is one warning, but an unlisted primary with data is a second primary', () => {
  const master = { 'deployment-id': 'shop' }
  const seen = observed({ master })
  const fresh = observed({ master, voters: 'd', sentinels: 'd', hasRecord: false, infos: { d: BLANK } })
  seen.servers.push(...fresh.servers)
  seen.sentinels.push(...fresh.sentinels)
  const shown = withoutBystanders(seen)
  expect(shown.servers.map(({ where }) => where)).toEqual(['a:1', 'b:1', 'c:1'])
  expect(deploymentVerdict(shown).problems).toMatchObject([
    { severity: 'warning', message: expect.stringMatching(/d:1 and .* d:2 .*replace <old> d" or .*add d"/) },
  ])
  fresh.servers[0].answer.deployment_state = 'unrecorded'
  expect(codesOf(deploymentVerdict(seen))).toContain('two-primaries')
})

test('a silent server is missed if it may be a member under another name', () => {
  const seen = observed({ down: ['c:1'], hasSet: false })
  seen.servers[2].where = 'alias:1'
  expect(codesOf(deploymentVerdict(seen))).toEqual(['replica-down'])
})

test('the advice during a replacement names hosts, and the interrupted command', () => {
  const given = { down: ['c'], unlisted: 'd', master: { 'unlisted-sentinels': 'd:2' } }
  const advice = `run "holdfast members replace c <new>". ${REPEAT}`
  expect(said(given, 'proxy-down')).toContain(advice)
  expect(said(given, 'fragile')).toContain(advice)
  expect(said(given, 'not-a-member')).toMatch(/replace <old> d".*interrupted/)
  expect(said({ down: ['c:1', 'c:2'] }, 'fragile')).toContain(advice)
})

test('the row of a drained proxy says so, unless it is down', () => {
  const proxies = judge({ drained: 'bc', down: ['c:3'] }).members.filter(({ kind }) => kind === 'proxy')
  expect(proxies.map(row => proxyCells(row)[2])).toEqual(['up', 'drained', 'down'])
})

test.each([
  ['hangs', null, [], ['no-proxy', 'proxy-down']],
  ['hangs', {}, [], ['no-proxy', 'proxy-down']],
  ['hangs', null, ['a:1'], ['primary-down']],
  ['answers', null, [], []],
  ['answers', {}, [], []],
  ['closes', null, [], []],
  ['refuses', null, [], []],
])('status tries a proxy that %s (TLS: %j, down: %j)', async (act, tls, down, codes) => {
  const listener = createServer(socket => {
    socket.on('error', () => {}).resume()
    if (act === 'answers') socket.write('+OK\r\n')
    if (act === 'closes') socket.destroy()
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void listener.close())
  await once(listener, 'listening')
  const { address: host, port } = listener.address()
  if (act === 'refuses') listener.close()
  const seen = observed({ proxies: '', hasSet: false, down })
  seen.newest.record.version++
  seen.newest.record.members.push({ kind: 'proxy', host, port })
  seen.newest.proxies.push({ ip: host, port: `${port}`, state: 'ok' })
  const tried = await withProxiesTried(seen, { tls, timeoutMs: act === 'hangs' ? 200 : 60_000 })
  expect(codesOf(deploymentVerdict(tried))).toEqual([...codes, 'single-point'])
})

test.each([
  [{ down: ['c'] }, 'warning', 'The host c is down'],
  [{ down: ['c'], machines: { c: 'rack-3' } }, 'warning', 'The host rack-3 is down'],
  [{ down: ['a'], sentinels: 'bca' }, 'critical', 'The host a is down'],
  [{ down: ['b', 'c'] }, 'critical', 'The hosts b and c are down'],
  [{ down: ['c:1'] }, 'warning', 'A replica is missing'],
  [{ down: ['c'], ...ONE_MACHINE }, 'warning', 'A replica is missing'],
])('the headline names the cause: %j', (given, status, title) => {
  expect(judge(given)).toMatchObject({ status, title })
})

test('a clock that differs is a condition, and a planned failover does not go there', () => {
  const [all, ahead] = [0, 3_600_000].map(ms => withClock({}, [ms, ms + 1]))
  const one = { infos: { all, b: ahead } }
  const facts = 'The clock of b:1 is 60 min ahead of that of the primary a:1'
  expect(said(one, 'clock-skew')).toContain(facts)
  expect(heirIn(observed({ infos: { all } }), null, true)).toBeNull()
  expect(heirIn(observed(one), null, true)).toBe('c:1')
  expect(heirIn(observed(one), 'c:1', true)).toBe('c:1')
  expect(() => heirIn(observed(one), 'b:1', true)).toThrow(facts)
  expect(() => heirIn(observed(one), null, false)).toThrow(facts)
  expect(() => heirIn(observed({ ...one, drained: 'c' }), null, true)).toThrow(facts)
  expect(() => heirIn(observed({ infos: { a: all, all: ahead } }), null, true)).toThrow(facts)
})

test('a planned failover goes to no replica that would bring a new critical condition', () => {
  const full = { health_status: 'warning', health_condition0: 'code=disk-full,severity=warning,detail=0 B' }
  for (const b of [full, { maxmemory: '1000' }]) {
    const seen = observed({ infos: { a: { used_memory: '2000' }, b } })
    expect(heirIn(seen, null, true)).toBe('c:1')
    expect(() => heirIn(seen, 'b:1', true)).toThrow('the result would be critical')
    expect(heirIn(seen, 'b:1', true, { force: true })).toBe('b:1')
  }
  expect(heirIn(observed({ infos: { all: full } }), 'b:1', true)).toBe('b:1')
})

test("a process's own word on its machine outranks what is remembered, also if it has none", () => {
  const seen = observed({ infos: { a: { holdfast_machine: 'new' }, b: { run_id: 'b' } }, down: ['c:1'] })
  for (const row of [seen.newest.primary, ...seen.newest.replicas]) row.machine = 'old'
  const servers = deploymentVerdict(seen).members.filter(({ kind }) => kind === 'server')
  expect(servers.map(({ machine }) => machine)).toEqual(['new', 'b', 'old'])
})

test('unlisted proxies that share a machine are a single point of failure', () => {
  const seen = observed({ hasRecord: false, proxies: 'xy' })
  expect(codesOf(deploymentVerdict(seen))).toEqual([])
  for (const row of seen.newest.proxies) row.machine = 'b'
  expect(deploymentVerdict(seen).problems[0].message).toMatch(/^The loss of b would leave no proxy. Spread/)
})
