/* The verdict on a deployment, from what an observer has heard. */
import { expect, test } from 'vitest'
import { certificateFindings } from '../../../shared/health/certificates.ts'
import type { Code } from '../../../shared/health/conditions.ts'
import { deploymentVerdict } from '../../../shared/health/deployment.ts'
import { problem, verdictOf } from '../../../shared/health/verdict.ts'

const DAY_MS = 86_400_000
const SILENT = new Error('It does not answer.')
const PRIMARY = { role: 'master', master_replid: 'r', server_time_usec: '1000000' }
const REPLICA = { role: 'slave', master_replid: 'r', master_link_status: 'up' }

/** Three servers and three sentinels. `flags` are those that the sentinel has for the primary, and for a peer. */
function judge({ servers = [PRIMARY, REPLICA, REPLICA], flags = 'master', peers = ['', ''], info = {} }) {
  const row = (port, flags) => ({ ip: 'h', port: `${port}`, flags, 'master-link-status': 'ok', quorum: '2' })
  const newest = {
    info,
    primary: row(0, flags),
    replicas: servers.slice(1).map((each, at) => row(at + 1, each === SILENT ? 's_down' : 'slave')),
    sentinels: peers.map((flags, at) => row(at + 10, flags)),
    noQuorum: null,
  }
  const down = peers.flatMap((flags, at) => (flags ? [{ where: `h:${at + 10}`, answer: SILENT }] : []))
  return deploymentVerdict({
    name: 'm',
    newest,
    sentinels: [{ where: 'h:9', answer: newest }, ...down],
    unasked: peers.length - down.length,
    servers: servers.map((answer, at) => ({ where: `h:${at}`, answer })),
  })
}

const withPrimary = answer => ({
  servers: [answer instanceof Error ? answer : { ...PRIMARY, ...answer }, REPLICA, REPLICA],
})
const UNLINKED = { ...REPLICA, master_link_status: 'down', master_link_down_since_seconds: '-1' }

test.each([
  ['healthy', 'All is well', {}],
  ['warning', 'Failing over', { flags: 'master,failover_in_progress' }],
  [
    'warning',
    'Failing over',
    { servers: [UNLINKED, PRIMARY, REPLICA], flags: 'master,failover_in_progress' },
  ],
  ['critical', 'The primary is a replica', { servers: [UNLINKED, PRIMARY, REPLICA] }],
  ['critical', 'The primary is down', { ...withPrimary(SILENT), flags: 's_down,o_down' }],
  ['warning', 'Sentinels do not reach the primary', { flags: 's_down' }],
  ['critical', 'Too few sentinels are left for a failover', { peers: ['s_down', 's_down'] }],
  ['critical', 'No replica could take over', { servers: [PRIMARY] }],
  ['critical', 'No replica could take over', { servers: [PRIMARY, UNLINKED, UNLINKED] }],
  ['warning', 'A replica is missing', { servers: [PRIMARY, REPLICA, SILENT] }],
  ['warning', 'A sentinel is missing', { peers: ['', 's_down'] }],
  ['warning', 'A sentinel is in TILT', { info: { sentinel_tilt: '1' } }],
])('%s: %s', (status, title, seen) => {
  expect(judge(seen)).toMatchObject({ status, title })
})

test('a replica that nobody else reaches is one problem', () => {
  const effect = (code: Code) => problem(code, 'h:1', '')
  expect(verdictOf([effect('member-missing'), effect('replica-suspected')]).causes).toHaveLength(1)
})

test('it is told that applications need a password', () => {
  expect(
    [judge({}), judge(withPrimary({ deployment_password: '1' }))].map(each => each.needsPassword),
  ).toEqual([undefined, true])
})

const OVER = { maxmemory: '1', used_memory: '2', db0: 'keys=1,expires=0' }

test.each([
  ['out-of-memory', { ...OVER, maxmemory_policy: 'noeviction' }],
  ['out-of-memory', { ...OVER, maxmemory_policy: 'volatile-lru' }],
  [undefined, { ...OVER, maxmemory_policy: 'allkeys-lru' }],
  [undefined, { tls_ca_cert_serial: '01', tls_ca_cert_expires_in_seconds: '0' }],
  ['save-failed', { rdb_last_bgsave_status: 'err' }],
  ['aof-failed', { aof_last_write_status: 'err' }],
  ['loading', { loading: '1' }],
  ['writes-paused', { paused_actions: 'write' }],
  ['too-few-replicas', { min_slaves_good_slaves: '2', 'min-replicas-to-write': '3' }],
  ['max-clients', new Error('h:0 refuses the connection: ERR max number of clients reached.')],
  ['busy', new Error('h:0 refused INFO: BUSY Redis is busy running a script.')],
])('a primary that reports no conditions: %s', (code, answer) => {
  const { problems, takesWrites } = judge(withPrimary(answer))
  expect([problems.map(each => each.code), takesWrites]).toEqual(code ? [[code], false] : [[], true])
})

test('an expired certificate is the cause, and the primary behind it takes no writes', () => {
  const verdict = judge({ ...withPrimary(new Error('certificate has expired.')), flags: 's_down,o_down' })
  expect(verdict).toMatchObject({ title: 'A certificate has expired', takesWrites: false })
  expect(JSON.stringify(verdict)).not.toMatch(/is down|accept-loss/)
})

test('a condition of a later release counts with its own severity', () => {
  const reported = {
    health_status: 'critical',
    health_condition0: 'code=new,severity=critical,detail=it rains',
  }
  expect(judge(withPrimary(reported))).toMatchObject({
    status: 'critical',
    problems: [{ message: 'h:0: it rains.' }],
  })
})

/** Each server's quorum_state, or `down`; a `!` after it: not intact. */
function members(...states: string[]) {
  const set = {
    quorum_generation: '1',
    quorum_members_needed: '2',
    ...Object.fromEntries(
      states.map((state, at) => [
        `quorum_member${at}`,
        `id=${at},ip=h,port=${at},state=${state === 'down' ? 'down' : 'online'}`,
      ]),
    ),
  }
  return states.map((state, at) => {
    if (state === 'down') return SILENT
    const own = {
      quorum_member_id: `${at}`,
      quorum_state: state.replace('!', ''),
      quorum_intact: state.endsWith('!') ? '0' : '1',
    }
    return {
      ...(at === 0 ? PRIMARY : REPLICA),
      ...set,
      ...own,
      loading: state.startsWith('loading') ? '1' : '0',
    }
  })
}

test.each([
  ['follower', ['no-leader', 'failover']],
  ['follower!', ['possible-loss']],
])('a failover is shown only while it can end: %s', (state, codes) => {
  const { problems } = judge({ servers: members('candidate', state, state), flags: 'failover_in_progress' })
  expect(problems.map(({ code }) => code)).toEqual(codes)
})

const unfounded = (quorum_state: string) => withPrimary({ quorum_state, quorum_trouble: 'few' }).servers

test.each([
  ['All is well', members('leader', 'follower', 'follower')],
  ['A replica is missing', members('leader', 'follower', 'down')],
  ['Writes are still asynchronous', unfounded('pending')],
  ['Writes wait for a sync set', unfounded('forming')],
  ['The sync set has no leader', members('candidate', 'follower', 'follower')],
  ['The sync set has no leader', members('isolated', 'down', 'down')],
  ['The sync set has no leader', members('candidate', 'loading!', 'loading!')],
  ['The sync set has no leader', members('candidate', 'follower!', 'down')],
  ['Most members may have lost writes', members('candidate!', 'follower!', 'follower')],
])('with quorum writes: %s', (title, servers) => {
  const verdict = judge({ servers })
  expect(verdict.title).toBe(title)
  expect(/accept-loss/i.test(JSON.stringify(verdict))).toBe(title.includes('lost'))
})

test('the primary is believed that takes no writes, while another server refuses to be asked', () => {
  const [primary, replica] = members('isolated', 'follower', 'follower')
  const reported = {
    health_status: 'critical',
    health_condition0: 'code=outside-sync-set,severity=critical,detail=x',
  }
  const refusing = Object.assign(new Error('NOAUTH.'), { isRefusal: true })
  expect(judge({ servers: [{ ...primary, ...reported }, replica, refusing] }).takesWrites).toBe(false)
})

test.each([
  [30 * DAY_MS + 1, []],
  [30 * DAY_MS, ['certificate-expiring']],
  [0, ['certificate-expired']],
])('a certificate, or its CA, with %i ms left', (expiresAt, codes) => {
  for (const role of ['server', 'client', 'issuer'])
    expect(certificateFindings({ [role]: { expiresAt } }, 0).map(({ code }) => code)).toEqual(codes)
})

test('a short-lived certificate warns only when its renewal is overdue, and does not hide its CA', () => {
  const week = (left: number) => ({ expiresAt: left * DAY_MS, lifeMs: 7 * DAY_MS })
  const details = certificates => certificateFindings(certificates, 0).map(({ detail }) => detail)
  expect([7, 7 / 3, 1.7].map(left => details({ server: week(left) }).length)).toEqual([0, 0, 1])
  const issuer = { expiresAt: 20 * DAY_MS, lifeMs: 3650 * DAY_MS }
  expect(details({ server: week(5), issuer })).toEqual([expect.stringContaining('its CA')])
})

test('a starved host is one note, and leaves the deployment healthy', () => {
  const starved = { health_status: 'healthy', health_note0: 'code=cpu-starved,severity=note,detail=it waits' }
  const servers = [PRIMARY, REPLICA, REPLICA].map(info => ({ ...info, ...starved }))
  expect(judge({ servers })).toMatchObject({ status: 'healthy', problems: [], notes: [{ address: 'h:0' }] })
})
