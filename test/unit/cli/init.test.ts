/** The files of `holdfast init`. test/integration/hosts runs them. */
import { spawnSync } from 'node:child_process'
import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, expect, test, vi } from 'vitest'
import { maxmemoryCommand, maxmemoryFor } from '../../../cli/core/local/memory-share.ts'
import { init } from '../../../cli/init/init.ts'
import { planOf, serversIn } from '../../../cli/init/plan.ts'
import { replaceSecrets } from '../../../cli/init/rotation.ts'
import { checkConfigFile } from '../../../cli/jobs/check/configuration.ts'
import { Findings } from '../../../cli/jobs/check/findings.ts'
import { placeNodes } from '../../../cli/jobs/cluster/plan.ts'
import { memberLines } from '../../../cli/jobs/members/listing.ts'
import { setFlag } from '../../../cli/jobs/settings/values.ts'

const parent = mkdtempSync(join(tmpdir(), 'holdfast-test-init-'))
const output = join(parent, 'my hosts')
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(output, { recursive: true, force: true })
})
afterAll(() => rmSync(parent, { recursive: true }))

const run = (flags = {}) => init({ hosts: ['a, B', 'c'], output, ...flags }).join('\n')
const path = (name: string) => join(output, name)
const read = (name: string) => readFileSync(path(name), 'utf8')
const names = (pattern: string) => globSync(pattern, { cwd: output }).sort()
const secrets = () => names('{secrets/*,ca.crt,*/tls/*}').map(read)
const exec = (file: string, ...args: string[]) => spawnSync(file, args, { cwd: output, encoding: 'utf8' })

test.each([
  { hosts: ['10.0.0.1,10.0.0.2,10.0.0.3'], password: 'é "x" #\\', set: ['user app on >x ~* +get', 'hz=20'] },
  { hosts: ['[fd00::1],fd00:0::2,fd00::3'], shards: 2, tls: true, maxmemory: '1gb' },
])('the configurations load, only the user reads them, and no secret is printed: %#', flags => {
  const said = run(flags)
  const findings = new Findings()
  for (const name of names('*/{redis*,sentinel}.conf')) checkConfigFile(path(name), findings)
  expect([findings.checked.length, findings.all]).toEqual([6, []])
  expect(names('**').filter(name => statSync(path(name)).mode & 0o077)).toEqual([])
  for (const secret of secrets()) expect(said).not.toContain(secret.trim())
})

test('only a new deployment without certificates gets encrypt-links, and later runs keep what it has', () => {
  const files = () => names('*/*.conf')
  const values = () => [...new Set(files().map(name => /^encrypt-links (\w+)$/m.exec(read(name))?.[1]))]
  expect(run()).toContain('HOLDFAST_ENCRYPT_LINKS=yes')
  expect(values()).toEqual(['yes'])
  for (const name of files()) writeFileSync(path(name), read(name).replace('encrypt-links yes\n', ''))
  expect(run({ force: true })).not.toContain('HOLDFAST_ENCRYPT_LINKS')
  expect(values()).toEqual([undefined])
  expect(run({ force: true, set: ['encrypt-links accept'] })).toContain('update.sh')
  run({ force: true })
  expect(values()).toEqual(['accept'])
})

test('a cluster for a move keeps the logins and the URL, and lacks no setting', () => {
  const set = ['backup-to /mnt/b']
  run({ set, proxyPort: 7777 })
  const grow = (flags = {}) => run({ output: path('new'), growFrom: output, shards: 3, set, ...flags })
  expect(() => grow({ set: [] })).toThrow('would lack backup-to')
  expect(() => grow({ hosts: ['a,b,d'] })).toThrow('must include c')
  expect(() => grow({ port: 6378 })).toThrow('port 6379 is in use')
  expect(() => grow({ tls: true })).toThrow('The URL stays')
  expect(grow({ set: [...set, 'pipeline-order release'] })).toContain('grow.sh')
  for (const name of ['password', 'node-secret', 'control-token'])
    expect(read(`new/secrets/${name}`)).toBe(read(`secrets/${name}`))
  expect(read('new/a/proxy.conf')).toMatch(/^port 7777$.*^shards a:7001 /ms)
  expect(read('new/grow.sh')).toContain(
    'adopt a:26379,b:26379,c:26379 a:7001,b:7001,c:7001 --pipeline-order release',
  )
  expect(exec('sh', 'new/grow.sh', '--help')).toMatchObject({ status: 1, stdout: '' })
  for (const script of names('new/{grow,*/move}.sh')) expect(exec('sh', '-n', script).status).toBe(0)
})

test('a move takes the line of the first run, and its directory needs no --port later', () => {
  const flags = { name: 'prod', port: 7001, sentinelPort: 5000 }
  run(flags)
  const cluster = { output: path('new'), shards: 3 }
  expect(run({ ...flags, ...cluster, growFrom: output })).toContain('only: 8001, ')
  writeFileSync(path('new/.grown'), '')
  expect(run(cluster)).toContain('is up to date')
})

test('a move that would not be what its flags say is refused', () => {
  run()
  run({ output: path('other') })
  const grow = flags => () => run({ output: path('new'), growFrom: output, shards: 3, ...flags })
  expect(grow({ cache: true })).toThrow('is no cache')
  expect(grow({ quorumWrites: 'no' })).toThrow('needs quorum writes')
  expect(grow({ output })).toThrow('a directory of its own')
  expect(grow({ output: path('other'), force: true })).toThrow('a directory of its own')
  expect(grow({ growFrom: path('nope') })).toThrow(`${path('nope')} has no files of sentinels`)
  grow({})()
  expect(grow({ growFrom: path('other') })).toThrow('both need the same')
})

test('each server gets the zone of its host', () => {
  expect(run()).toContain('--zones x,y,z')
  expect(() => run({ zones: ['x,y'] })).toThrow('2 zones for 3 hosts')
  expect(() => run({ zones: ['x,y,z z'] })).toThrow('letters, digits')
  expect(run({ zones: ['x,y', 'z'], force: true })).not.toContain('--zones x,y,z')
  const zones = names('*/redis.conf').map(name => /^availability-zone (.*)/m.exec(read(name))![1])
  expect(zones).toEqual(['x', 'y', 'z'])
})

test('install.sh and up derive the same maxmemory from a machine', () => {
  const machineMib = Number(/\d+/.exec(readFileSync('/proc/meminfo', 'utf8'))![0]) / 1024
  for (const servers of [1, 3, 9]) {
    const printed = spawnSync('sh', ['-c', maxmemoryCommand(servers)], { encoding: 'utf8' }).stdout
    expect(Number(printed)).toBe(maxmemoryFor(machineMib, servers))
  }
  expect([maxmemoryFor(8192, 1), maxmemoryFor(8192, 3), maxmemoryFor(512, 3)]).toEqual([5120, 1536, 64])
})

test('nodes that are spread unevenly get one maxmemory, that of the fullest host', () => {
  run({ hosts: ['a,b,c,d'], shards: 3 })
  for (const host of 'abcd') expect(read(`${host}/install.sh`)).toContain(maxmemoryCommand(3))
})

test("the sentinels take the servers' own login", () => {
  run()
  expect(read('a/sentinel.conf')).toContain(`user holdfast-node on >${read('secrets/node-secret').trim()} `)
})

test.each([
  [{}, 3, 'redis://a:16379'],
  [{ shards: 2 }, 3, 'redis://a:16378'],
  [{ proxyPort: 0 }, 0, 'no proxies'],
  [{ port: 60_000 }, 0, 'no proxies'],
])('with %j there are %i proxies', (flags, proxies, words) => {
  expect(run(flags)).toContain(words)
  expect(names('*/holdfast-proxy.service')).toHaveLength(proxies)
})

test.each([
  ['a,b,c', ['0.0.0.0:16379', '[::]:16379']],
  ['fd00::1,fd00::2,fd00::3', ['[fd00::1]:16379', '127.0.0.1:16379']],
])("systemd holds the proxy's port on %s, unless its file names others", (hosts, places) => {
  run({ hosts: [hosts] })
  const [host] = hosts.split(',')
  expect(read(`${host}/holdfast-proxy.socket`).match(/(?<=^ListenStream=).*/gm)).toEqual(places)
  expect(read(`${host}/holdfast-proxy.service`).match(/^\w+(?==.* holdfast-proxy.socket$)/gm)).toEqual([
    'After',
    'Wants',
  ])
  const [part] = /^places.*?^fi$/ms.exec(read(`${host}/install.sh`))
  const install = () =>
    exec('sh', '-c', `cd '${host}'; etc=..; system=..; put_unit() { echo $unit; }\n${part}`).stdout
  writeFileSync(path('proxy.conf'), read(`${host}/proxy.conf`))
  expect(install()).toBe('holdfast-proxy.socket\n')
  writeFileSync(path('proxy.conf'), `${read('proxy.conf')}bind 127.0.0.1\n`)
  expect(install()).toContain('was not installed')
})

test('no later run changes a secret, and only --force another file', () => {
  run({ tls: true })
  const first = secrets()
  expect(run({ tls: true })).toContain('is up to date')
  expect(() => run({ tls: true, maxmemory: '1gb' })).toThrow('redis.conf would change')
  run({ tls: true, maxmemory: '1gb', force: true })
  expect(read('b/redis.conf')).toContain('replicaof a 6379\nmaxmemory 1gb\n')
  expect(() => run({ password: 'other', force: true })).toThrow('holds another password')
  expect(secrets()).toEqual(first)
  rmSync(path('secrets/password'))
  expect(() => run({ force: true })).toThrow('password is missing')
})

test("a secret of the user's may be saved by any editor", () => {
  mkdirSync(path('secrets'), { recursive: true })
  writeFileSync(path('secrets/password'), '\n')
  expect(run).toThrow('must hold one line that is not empty')
  writeFileSync(path('secrets/password'), '\ufeffone two\r\n')
  run()
  expect(read('a/sentinel.conf')).toContain('requirepass "one two"\n')
})

test('a certificate that is removed is renewed, and those that are kept must fit', () => {
  const again = () => run({ tls: true })
  again()
  rmSync(path('a/tls/tls.crt'))
  expect(again()).toContain('Wrote 1 file ')
  const verify = 'verify -x509_strict -verify_hostname a -CAfile ca.crt a/tls/tls.crt'
  expect(exec('openssl', ...verify.split(' '))).toMatchObject({ status: 0 })
  rmSync(path('secrets/ca.key'))
  expect(again()).toContain('is up to date')
  rmSync(path('c/tls/tls.crt'))
  expect(again).toThrow('cannot be made without')
  writeFileSync(path('b/tls/tls.key'), read('a/tls/tls.key'))
  expect(again).toThrow('is not the key of')
  rmSync(path('ca.crt'))
  expect(again).toThrow('is not signed by')
})

test.skipIf(spawnSync('systemd-analyze', ['--version']).error)('systemd has no remark on the units', () => {
  run({ program: '/bin/true' })
  run({ program: '/bin/true', shards: 1, force: true })
  const { status, stderr } = exec('systemd-analyze', 'verify', ...names('a/*.{service,socket}'))
  expect([status, stderr.match(/.*holdfast.*/g)]).toEqual([0, null])
})

test.each(['holdfast.service', 'holdfast-sentinel.service'])('%s has the settings of the example', name => {
  run()
  const example = readFileSync(join(import.meta.dirname, '../../../examples/deploy', name), 'utf8')
  const settings = example.match(/^(?!Description|After|ExecStart|\w+Directory|ReadWritePaths)\w+=.*/gm)
  expect(read(`a/${name}`).split('\n')).toEqual(expect.arrayContaining(settings))
})

test('"cluster create" puts the nodes of every shard on three hosts', () => {
  for (let shards = 1; shards <= 8; shards++) {
    for (let length = 3; length <= 3 * shards; length++) {
      const services = serversIn(planOf({ hosts: Array.from({ length }, (_, n) => `h${n}`), output, shards }))
      const placed = placeNodes(
        services.map(({ host }) => ({ host, zone: '' })),
        2,
      )
      expect(placed.map(nodes => new Set(nodes.map(({ host }) => host)).size)).toEqual(Array(shards).fill(3))
    }
  }
})

test.each([
  [{ hosts: ['a,b'] }, 'three hosts or more'],
  [{ hosts: ['a,b,A'] }, 'names a twice'],
  ...['', '..', 'c:6379', '-c', 'c d', '10.0.0.256', '0.0.0.0'].map(c => [{ hosts: ['a,b', c] }, 'Entry 3']),
  [{ hosts: ['a,b,localhost'] }, 'cannot reach localhost'],
  [{ hosts: ['a,b,10.0.0.1'] }, 'must be all names'],
  [{ hosts: ['a,b,secrets'] }, 'has its own secrets'],
  [{ hosts: ['a,b,c,d'], shards: 1 }, 'too few for 4 hosts'],
  [{ shards: 0 }, '--shards must be'],
  [{ shards: 2, quorumWrites: 'no' }, 'needs three shards'],
  [{ shards: 3, name: 'shop' }, 'has no sentinels'],
  [{ shards: 3, port: 55_534 }, 'needs the port 65536'],
  [{ sentinelPort: 9379 }, 'share a port'],
  [{ proxyPort: 29_379 }, '--sentinel-port and --proxy-port share a port'],
  [{ shards: 3, proxyPort: 16_380 }, 'share a port'],
  [{ set: ['pipeline-order slot'] }, 'for the proxy of a cluster'],
  [{ quorumWrites: 'yes' }, '--quorum-writes must be'],
  [{ program: 'bin/holdfast' }, 'absolute path'],
  [{ password: '' }, 'The password must be'],
  [{ maxmemory: 'much' }, 'maxmemory is refused'],
  [{ maxmemory: '4' }, 'leaves no room for data'],
  [{ set: ['maxmemry 1'] }, 'maxmemry is refused'],
  [{ set: ['user app +nothing'] }, 'user is refused'],
  [{ set: ['Port 1'] }, 'use --port'],
  [{ tls: true }, '--tls needs the program openssl'],
])('%j is refused before anything is written', (flags, why) => {
  vi.stubEnv('PATH', parent)
  expect(() => run(flags)).toThrow(why)
  expect(existsSync(output)).toBe(false)
})

test('a server may write to the directory of its backups', () => {
  expect(() => run({ set: ['backup-key-file=key'] })).toThrow('needs a plain absolute path')
  run({ set: ['backup-to=/mnt/backups'] })
  expect(names('a/*.service').filter(name => read(name).includes(' -/mnt/backups\n'))).toHaveLength(1)
})

test.each([
  'logfile /var/log/redis.log',
  'logfile /srv/logs/redis.log',
  'logfile /var/log/redis/../../../srv/redis.log',
  'pidfile /run/redis.pid',
  'unixsocket /tmp/redis.sock',
  'aclfile /etc/redis/users.acl',
  'journal-file /var/log/redis/journal',
  'include /home/me/more.conf',
  'include more.conf',
  'tls-client-cert-file /root/client.crt',
  'backup-to /var/tmp/backups',
])('a path that the unit could not use is refused: %s', line => {
  expect(() => run({ set: [line] })).toThrow(/may not write|needs a plain absolute path/)
})

test.each([
  ['logfile /var/log/redis/server.log', 'LogsDirectory=redis'],
  ['unixsocket /var/run/redis/server.sock', 'RuntimeDirectory=redis'],
  ['logfile server.log', 'WorkingDirectory=/var/lib/'],
])("the server's unit allows %s", (line, wanted) => {
  run({ set: [line, 'include /etc/holdfast/more/*.conf', 'aclfile ""'] })
  expect(names('a/*.service').filter(name => read(name).includes(`\n${wanted}`))).toHaveLength(1)
})

test('--force alone drops nothing protective, and the printed command reverts what was replaced', () => {
  run({ tls: true, set: ['backup-to=/mnt/backups', 'user app on >sesame'] })
  const files = () => names('*/*.*').map(read)
  const first = files()
  for (const more of [{}, { shards: 1 }])
    expect(() => run({ force: true, ...more })).toThrow(/would lose TLS \(--tls\), backup-to, user app[.,]/)
  expect(files()).toEqual(first)
  const said = run({ force: true, drop: true, set: ['user app on >other'] })
  expect(said).toContain('Dropped: TLS (--tls), backup-to.\nChanged: port, user app.\n')
  exec('sh', '-c', /To revert it: (.*)/.exec(said)![1]!)
  expect(files()).toEqual(first)
})

const commandsIn = (said: string) =>
  said.match(/(?<= )members [a-z]+ .*-u \S+/g)?.map(each => each.replace(/ --id ".*"/, ''))

test.each([{}, { shards: 3 }])('all processes get one deployment-id, which stays: %j', flags => {
  run(flags)
  const id = read('secrets/deployment-id')
  rmSync(path('secrets/deployment-id'))
  run({ ...flags, hosts: ['d,b,c'], force: true })
  const ids = names('*/*.conf').map(name => /deployment-id (?:mymaster )?(.*\n)/.exec(read(name))?.[1])
  expect(ids).toEqual(Array(flags.shards ? 16 : 12).fill(id))
})

test('each run prints the commands that lead from the hosts of the last one', () => {
  const to = (hosts: string) => commandsIn(run({ hosts: [hosts], force: true }))
  expect(to('a,b,c')).toEqual(['members found a b c --proxy-port 16379 -u a:26379,b:26379,c:26379'])
  expect(to('d,b,c')).toEqual(['members replace a d -u b:26379,c:26379'])
  expect(to('d,b,c,e,f')).toEqual(['members add e f -u d:26379,b:26379,c:26379'])
  expect(to('e,f,a')).toEqual([
    'members replace d a -u e:26379,f:26379',
    'members remove b c -u e:26379,f:26379',
  ])
})

test('a repeated run prints the change again, and a founding only on request', () => {
  run()
  const again = () => commandsIn(run({ hosts: ['d,e,f'], force: true }))
  const change = again()
  expect([again(), again()]).toEqual([change, change])
  rmSync(path('.former-hosts'))
  expect(again()).toEqual([expect.stringContaining('members found d e f')])
})

test('the hosts of an output without a deployment-id are adopted before they change', () => {
  run()
  for (const name of ['.hosts', 'secrets/deployment-id']) rmSync(path(name))
  for (const name of names('*/*.conf')) writeFileSync(path(name), read(name).replace(/.*deployment-id.*/, ''))
  expect(commandsIn(run({ hosts: ['a,b,d'], force: true }))).toEqual([
    'members found a b c -u a:26379,b:26379,c:26379',
    'members replace c d -u a:26379,b:26379',
  ])
})

test('a standby has the logins of the other site and its own ID, and what could not follow is refused', () => {
  run()
  const standby = { hosts: ['x,y,z'], output: path('.west'), standbyOf: output }
  const refusals = {
    'leave out --tls': { tls: true },
    'add --name mymaster': { name: 'other' },
    'needs quorum writes': { quorumWrites: 'no' },
    'A cluster cannot': { shards: 1 },
    'a is a host of the other site': { hosts: ['a,y,z'] },
    'another password': { password: 'other' },
    'a directory of its own': { output },
    'must name the directory': { standbyOf: path('nothing') },
  }
  for (const [text, flags] of Object.entries(refusals))
    expect(() => run({ ...standby, ...flags })).toThrow(text)
  expect(existsSync(standby.output)).toBe(false)
  expect(run(standby)).toContain('site follow a:26379,b:26379,c:26379 -u x:26379,y:26379,z:26379')
  const isShared = (name: string) => read(`secrets/${name}`) === read(`.west/secrets/${name}`)
  expect(['password', 'node-secret', 'deployment-id'].map(isShared)).toEqual([true, true, false])
  expect(run({ ...standby, standbyOf: undefined })).toContain('is up to date')
})

test("a standby's hosts get their certificates from the CA of the other site", () => {
  run({ tls: true })
  run({ hosts: ['x,y,z'], output: path('.west'), standbyOf: output, tls: true })
  expect(exec('openssl', 'verify', '-CAfile', 'a/tls/ca.crt', '.west/x/tls/tls.crt').status).toBe(0)
  expect(read('.west/x/tls/ca.crt')).toBe(read('ca.crt'))
})

test('the files of a cache stay those of one, and further hosts found nothing', () => {
  expect(run({ cache: true })).toContain('begins by itself')
  expect(run()).toContain('is up to date')
  expect(read('a/sentinel.conf')).toContain('known-deployment')
  for (const _ of [1, 2]) run({ hosts: ['d,b,c'], force: true })
  expect(read('d/redis.conf')).toContain('cache-mode yes')
  expect(read('d/sentinel.conf')).not.toContain('known-deployment')
})

test('--cache refuses what a cache cannot have, and the files of a store', () => {
  expect(() => run({ cache: true, shards: 2 })).toThrow('3 shards or more')
  expect(() => run({ cache: true, maxmemory: '0' })).toThrow('keep this cache from evicting')
  expect(() => run({ cache: true, set: ['appendonly yes'] })).toThrow('not make a store')
  run()
  expect(() => run({ cache: true, force: true })).toThrow('the files of a store')
})

test.each(['"%"', "'%'", '% ', '\t%', 'masterauth %', '%\u00a0'])('the node secret %j is refused', form => {
  mkdirSync(path('secrets'), { recursive: true })
  writeFileSync(path('secrets/node-secret'), `${form.replace('%', 'x'.repeat(20))}\r\n`)
  expect(run).toThrow('must hold only the secret')
})

test('a rotation leaves the files that init would write', () => {
  run()
  for (const old of [[`#${'0'.repeat(64)}`], []]) {
    replaceSecrets(output, ' "é$&', ' "é$&', `it's ${'x'.repeat(20)}`, old)
    expect(run({ password: ' "é$&' })).toContain('is up to date')
    expect(read('a/sentinel.conf').match(/#0{64}/g) ?? []).toEqual(old)
  }
  expect(run({ hosts: ['d,b,c'], force: true })).not.toContain('hosts that run')
})

test('a later run says what running hosts need, and lists what their restart replaces', () => {
  expect(run()).not.toContain('hosts that run')
  const set = ['backup-to /mnt/b', 'journal-webhook http://127.0.0.1/t', 'maxclients 99', 'loglevel debug']
  const said = run({ force: true, set })
  expect(said).toMatch(/backup-to, journal-webhook, loglevel: +sh .*update.sh/)
  expect(said).toContain('config set --each maxclients 99 -u a:26379')
  expect(read('a/sentinel.conf.set')).toBe(`journal-webhook|loglevel\n${set[1]}\n${set[3]}\n`)
  expect(read('a/proxy.conf.set')).toBe('loglevel\nloglevel debug\n')
  run({ force: true, drop: true, set: [set[0]] })
  expect(read('a/redis.conf.set')).toBe('backup-to|journal-webhook\nbackup-to /mnt/b\n')
})

test('init takes the flag that config set names for switching the backups off', () => {
  run({ set: ['backup-to /mnt/b'] })
  run({ force: true, set: [setFlag('backup-to', '')[1]] })
  expect(read('a/redis.conf.set')).toBe('backup-to\nbackup-to ""\n')
})

test('a rotation that cannot write every file replaces none, and can be repeated', () => {
  run()
  const before = secrets()
  const rotate = () => replaceSecrets(output, 'new', 'new', 'x'.repeat(20), [])
  mkdirSync(path('c/redis.conf~next'))
  expect(rotate).toThrow('c/redis.conf')
  expect(before).toContain(read('secrets/password'))
  rmSync(path('c/redis.conf~next'), { recursive: true })
  rotate()
  expect(run({ password: 'new' })).toContain('is up to date')
  expect(names('**/*~next')).toEqual([])
})

test("a standby takes the other site's password, also if it ends in a quote", () => {
  run({ password: 'say "x"' })
  run({ hosts: ['x,y,z'], output: path('.west'), standbyOf: output })
  expect(read('.west/secrets/password')).toBe('say "x"\n')
})

test.each([
  ['--update', 'none', 0, 'stop start', 'backup-to /mnt/b\n'],
  ['--update', 'disk', 1, 'stop start', ''],
  ['--update', 'link', 1, 'stop start', ''],
  ['--update', 'start', 1, 'stop start restart', ''],
  ['', 'none', 0, '', ''],
])(
  'install.sh %s keeps the roles, and a unit fits its file; fault: %s',
  (mode, fault, code, calls, added) => {
    run({ set: ['backup-to /mnt/b'] })
    mkdirSync(path('etc'))
    writeFileSync(path('etc/redis.conf'), 'replicaof c 6379\n')
    for (const name of ['etc/holdfast.service', 'loaded']) writeFileSync(path(name), 'former')
    const script = read('a/install.sh').replaceAll(/\/etc\/(holdfast|systemd\/system)/g, '../etc')
    const host = `set -eu; cd a; mode=${mode}; : >../calls
    ${/^etc=.*?\n\n/ms.exec(script)}
    [ ${fault} != link ] || { mv $etc/redis.conf $etc/other; ln -s other $etc/redis.conf; }
    systemctl() {
      if [ $1 = daemon-reload ]; then cat $etc/holdfast.service >../loaded; else echo $1 >>../calls; fi
      [ $1 != ${fault} ]
    }
    own() { if [ $3-${fault} = next-disk ]; then : >$4; false; else install "$@"; fi; }`
    expect(exec('sh', '-c', `${host}\n${/^own -d .*^done$/ms.exec(script)}`).status).toBe(code)
    expect(read('etc/redis.conf')).toBe(`replicaof c 6379\n${added}`)
    for (const name of ['etc/holdfast.service', 'loaded'])
      expect(read(name)).toBe(added ? read('a/holdfast.service') : 'former')
    expect(read('calls').trim().split('\n')).toEqual(calls.split(' '))
  },
)

/** The arguments of each `members resume`, if the operator had drained these members. */
function resumedByUpdate(hosts: string[], drained: string[], ssh = ':'): string[] {
  run({ hosts })
  const members = planOf({ hosts }).services.map(each => ({
    ...each,
    drained: drained.includes(each.host) || drained.includes(`${each.kind}=${each.host}`),
  }))
  writeFileSync(path('members'), memberLines(members).join('\n'))
  const tool = `tool() { if [ "$*" = 'members list' ]; then cat members; else echo "$*" '"tolerated": 1'; fi; }
    tar() { :; }; ssh() { ${ssh}; }`
  writeFileSync(
    path('update.sh'),
    read('update.sh').replace(/^tool\(\).*/m, () => tool),
  )
  return exec('sh', 'update.sh').stdout.match(/(?<=^members resume )\S+/gm)
}

test('an interrupted update.sh resumes the host that it has drained', () => {
  expect(resumedByUpdate(['a,b,c'], [], '[ "$1" != -t ] || kill $$')).toEqual(['a'])
})

test.each([
  [['a', 'ab', 'b'], 'server=ab:6379,sentinel=ab:26379'],
  [['fd::1', 'fd::1:2', 'fd::3'], 'server=[fd::1:2]:6379,sentinel=[fd::1:2]:26379'],
])('update.sh resumes nothing that the operator had drained: %s', (hosts, others) => {
  expect(resumedByUpdate(hosts, [`proxy=${hosts[1]}`, hosts[2]])).toEqual([hosts[0], others])
})
