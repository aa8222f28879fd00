/* The passwords in the files of `holdfast up`: what it finds there, and what it writes. */
import { appendFileSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { completePasswords, inheritAccess, setPasswords } from '../../../cli/appliance/passwords.ts'
import { accessOf, hashRule } from '../../../cli/core/local/access.ts'
import { writeFirstConfigs } from '../../../cli/core/local/directory.ts'
import { layout } from '../../../cli/core/local/layout.ts'
import { USUAL } from '../../../cli/core/local/wording.ts'

/** @param added further lines in the files of the nodes whose names begin with the key */
function appliance(added: Record<string, string> = {}) {
  const data = mkdtempSync(join(tmpdir(), 'holdfast-passwords-'))
  onTestFinished(() => rmSync(data, { recursive: true }))
  const plan = layout(USUAL, data)
  const { nodes } = plan
  writeFirstConfigs(plan)
  for (const [start, lines] of Object.entries(added)) {
    for (const node of nodes) if (node.name.startsWith(start)) appendFileSync(node.configPath, `${lines}\n`)
  }
  const passwords = () => accessOf(nodes).map((access, _, all) => access.password(all))
  const values = (topic: string) => accessOf(nodes).map(access => access.value(topic))
  return { plan, nodes, passwords, values }
}

test.each([
  ['requirepass "a b\\xc3\\xa9"', 'a bé'],
  ['RequirePass old\r\nrequirepass new\r', 'new'],
  [`requirepass old\nmasterauth new\nuser default on ${hashRule('new')} +@all`, 'new'],
  ['user default on >clear +@all', 'clear'],
  ['requirepass old\nuser default on nopass +@all', undefined],
  [`requirepass old\nuser default off ${hashRule('old')}`, undefined],
])('the password in %j is %j', (lines, password) => {
  expect(appliance({ server: lines }).passwords()[0]).toBe(password)
})

test('logins come from included files, the ACL file and the other nodes', () => {
  const { nodes } = appliance({
    'server-1': 'include more.conf',
    'server-2': 'masteruser copy\nmasterauth c',
    sentinel: 'sentinel auth-user mymaster watch\nsentinel auth-pass mymaster w',
  })
  writeFileSync(join(nodes[0].directory, 'more.conf'), 'aclfile users.acl')
  writeFileSync(join(nodes[0].directory, 'users.acl'), 'user default off\nuser admin on >a +@all\n')
  const all = accessOf(nodes)
  expect(all[0].logins(all).map(({ user, password }) => `${user}:${password}`)).toEqual([
    'admin:a',
    'watch:w',
    'copy:c',
  ])
  expect(() => setPasswords(nodes, { server: 's', sentinel: 's' })).toThrow('users.acl; set passwords there')
})

test('a password replaces the old one, also in the line that CONFIG REWRITE has written', () => {
  const { nodes, passwords, values } = appliance({
    'server-1': 'user default on nopass ~* +@all',
    'server-2': `requirepass old\nuser default on ${hashRule('old')} ~* +@all`,
    'server-3': 'masteruser copy\nmasterauth c',
  })
  const server = 'a "b"\nport 1'
  setPasswords(nodes, { server, sentinel: 'é' })
  expect(passwords()).toEqual([server, server, server, 'é', 'é', 'é'])
  expect(values('masterauth').slice(0, 3)).toEqual([server, server, 'c'])
  expect(values('sentinel auth-pass').slice(3)).toEqual([server, server, server])
  expect(new Set(values('control-anonymous-reads'))).toEqual(new Set(['no']))
  expect(accessOf(nodes)[1].defaultRules).toEqual(['on', '~*', '+@all', hashRule(server)])
  expect(statSync(nodes[0].directory).mode & 0o777).toBe(0o700)
})

test('the password of one server is completed, once', () => {
  const { nodes, passwords, values } = appliance({ 'server-2': 'requirepass p' })
  expect(completePasswords(nodes)).toEqual(nodes)
  expect(passwords()).toEqual(['p', 'p', 'p', undefined, undefined, undefined])
  expect([...values('masterauth'), ...values('sentinel auth-pass')].join('')).toBe('pppppp')
  expect(completePasswords(nodes)).toEqual([])
})

test.each([{}, { 'server-1': 'requirepass a', 'server-2': 'requirepass b' }])('%j stays as it is', added => {
  expect(completePasswords(appliance(added).nodes)).toEqual([])
})

test('a node that has lost its files gets the users of another one', () => {
  const { plan, nodes } = appliance({ server: 'aclfile users.acl\nmasteruser copy\nmasterauth c' })
  writeFileSync(join(nodes[1].directory, 'users.acl'), 'user default off\n')
  rmSync(nodes[0].directory, { recursive: true })
  writeFirstConfigs(plan)
  inheritAccess([nodes[0]], nodes)
  const [access] = accessOf(nodes)
  expect([access.isOpen, access.value('masteruser'), access.value('masterauth')]).toEqual([
    false,
    'copy',
    'c',
  ])
  expect(readFileSync(join(nodes[0].directory, 'users.acl'), 'utf8')).toBe('user default off\n')
})
