/* Users, their rules and files, without a server. */
import { describe, expect, test } from 'vitest'
import { allCommands } from '../../../server/commands/all.ts'
import { AclLog } from '../../../shared/acl/acl-log.ts'
import { Users } from '../../../shared/acl/users.ts'
import { CommandTable } from '../../../shared/command/table.ts'
import { Args } from '../../../shared/resp/args.ts'

const table = new CommandTable(allCommands)
const HASH = '148de9c5a7a44d19e56cd9ae1a554bf67847afb0c58f6e12fa29ac7ddfca9940'

/** The rules of `user` after applying these, without the first words that all users have; or the error. */
function after(...steps: string[]): string {
  const users = new Users(table)
  for (const rules of steps) {
    const error = users.set('u', rules.split(' '))
    if (error !== null) return error
  }
  return users
    .get('u')!
    .line()
    .replace(/^user u /, '')
}

/** Whether a user with these rules may run a request: null, or what is denied. */
function denied(rules: string, request: string): string | null {
  const users = new Users(table)
  expect(users.set('u', rules.split(' '))).toBe(null)
  const args = Args.of(...request.split(' '))
  const [name, sub] = request.toLowerCase().split(' ')
  const entry = table.get(`${name}|${sub}`) ?? table.get(name!)!
  const found = users.get('u')!.check(entry, args, 0)
  return found === null ? null : `${found.reason} ${args.text(found.at)}`
}

test.each([
  [['on >p ~a* %R~b %RW~c %W~d &x'], `on sanitize-payload #${HASH} ~a* %R~b ~c %W~d resetchannels &x -@all`],
  [['nopass allcommands allkeys allchannels'], 'off nopass sanitize-payload ~* &* +@all'],
  // A rule replaces older ones about the same command; the order does not change.
  [
    ['+get +@read -GET +config|get -config|set +config'],
    'off sanitize-payload resetchannels -@all +@read -get +config',
  ],
  [['+@all -@dangerous', '+@all'], 'off sanitize-payload resetchannels +@all'],
  [['%R~a %W~a'], 'off sanitize-payload ~a resetchannels -@all'],
  [
    ['(+get ~a) (-@all +set %W~b)'],
    'off sanitize-payload resetchannels -@all (~a resetchannels -@all +get) (%W~b resetchannels -@all +set)',
  ],
  [['on >p >p >q +get ~x (+set)', 'reset'], 'off sanitize-payload resetchannels -@all'],
  [
    ['db=3,1,1 (resetdbs) (db=1 alldbs)', 'DB=2,0'],
    'off sanitize-payload resetchannels db=0,2 -@all (resetchannels resetdbs -@all) (resetchannels -@all)',
  ],
  [['db=1 alldbs'], 'off sanitize-payload resetchannels -@all'],
  [
    ['+@array -TRIMSLOTS +json.get +@search'],
    'off sanitize-payload resetchannels -@all +@array -trimslots +json.get +@search',
  ],
  [['(+get ~a) ~b)'], 'off sanitize-payload ~b) resetchannels -@all (~a resetchannels -@all +get)'],
  [['>p', '<p'], 'off sanitize-payload resetchannels -@all'],
])('rules %j make: %s', (steps, line) => {
  expect(after(...steps)).toBe(line)
})

test.each([
  ['+nosuch', "'+nosuch': Unknown command or category name in ACL"],
  ['-select|0', "'-select|0': Unknown command or category name in ACL"],
  ['+@nosuch', "'+@nosuch': Unknown command or category name in ACL"],
  ['%X~a', "'%X~a': Syntax error"],
  ['(on)', "'(on)': Syntax error"],
  ['((+get))', "'((+get))': Syntax error"],
  [
    '!abc',
    "'!abc': The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters",
  ],
  ['<p', "'<p': The password you are trying to remove from the user does not exist"],
])('%s is refused', (rule, why) => {
  expect(after(rule)).toBe(`Error in ACL SETUSER modifier ${why}`)
})

test('all rules count, or none', () => {
  const users = new Users(table)
  expect(users.set('u', ['on', '+get', 'nosuch'])).toContain('Syntax error')
  expect(users.get('u')).toBeUndefined()
  expect(users.set('u', ['(+get', '~a'])).toBe("Unmatched parenthesis in acl selector starting at '(+get'.")
})

test.each([
  ['+get ~a*', 'GET ab', null],
  ['+get ~a*', 'GET b', 'key b'],
  ['+get ~a*', 'SET ab 1', 'command SET'],
  ['+@all %R~r %W~w', 'COPY r w', null],
  ['+@all %R~r %W~w', 'COPY w r', 'key w'],
  ['+@all %W~w', 'SET w 1 GET', 'key w'],
  ['+select|0', 'SELECT 0', null],
  ['+select|0', 'SELECT 1', 'command SELECT'],
  ['+config|get', 'CONFIG SET port 1', 'command CONFIG'],
  ['+@all &a* &p?', 'SUBSCRIBE ab b', 'channel b'],
  ['+@all &a* &p?', 'PSUBSCRIBE p?', null],
  ['+@all &a* &p?', 'PSUBSCRIBE ab*', 'channel ab*'],
  // One selector must allow the whole request; otherwise the error is that of the selector that allowed most.
  ['+get ~a (+set ~b)', 'SET a 1', 'key a'],
  ['+get ~a (+set ~b)', 'DEL a', 'command DEL'],
  // Every user may run AUTH and similar commands.
  ['-@all', 'AUTH u p', null],
])('with %s, %s: %s', (rules, request, result) => {
  expect(denied(rules, request)).toBe(result)
})

describe('a file', () => {
  const users = new Users(table)

  test('is read back as it was written', () => {
    users.set('u', 'on >p ~a +@all -get (+set ~b)'.split(' '))
    const text = users.text()
    expect(text).toBe(
      'user default on nopass sanitize-payload ~* &* +@all\n' +
        `user u on sanitize-payload #${HASH} ~a resetchannels +@all -get (~b resetchannels -@all +set)\n`,
    )
    const others = new Users(table)
    expect(others.load(text, 'f')).toBe(null)
    expect(others.text()).toBe(text)
  })

  test.each(['(~a) +get)', '(~a) ~b) &c))', '(+select|0) +get db=1)', '(+@all +select|0))'])(
    'keeps the selector %s, in which a rule ends like a selector',
    selector => {
      const [written, read] = [new Users(table), new Users(table)]
      expect(written.set('u', ['~r)', selector, selector])).toBe(null)
      expect(read.load(written.text(), 'f')).toBe(null)
      expect(read.text()).toBe(written.text())
      expect(read.refusal(written.get('u')!.line().split(' ').slice(1))).toBe(null)
    },
  )

  test('may have comments, indentation and tabs between words; a tab in a password stays', () => {
    const [clean, edited] = [new Users(table), new Users(table)]
    expect(clean.set('a', ['on', '>x', '~a*', '+get'])).toBe(null)
    expect(clean.set('b', ['on', '>x\ty'])).toBe(null)
    const text = "# the shop's\r\n\tuser\ta\ton >x\t~a* +get\r\n  #user c on\r\n\r\nuser b on >x\ty\r\n# end"
    expect(edited.load(text, 'f')).toBe(null)
    expect(edited.text()).toBe(clean.text())
  })

  test('with faults names them all, and changes nothing', () => {
    expect(users.load('user a +nosuch on foo bar\n# a note\nno\nuser b on\nuser b off\n', 'f')).toBe(
      "f:1: Error in applying operation '+nosuch': Unknown command or category name in ACL. " +
        'f:1: Syntax error. f:3 should start with user keyword followed by the username. ' +
        "WARNING: Duplicate user 'b' found on line 5. WARNING: ACL errors detected, no change to the " +
        'previously active ACL rules was performed',
    )
    expect(users.all().map(({ name }) => name)).toEqual(['default', 'u'])
  })
})

test('like refusals within a minute are one entry of the log', () => {
  const log = new AclLog()
  const refuse = (object: string, now: number) => {
    log.add({ reason: 'key', context: 'toplevel', object, user: 'u', client: `at ${now}` }, now)
  }
  refuse('a', 0)
  refuse('b', 1)
  refuse('a', 60_000)
  refuse('b', 60_002)
  const entries = log.entries.map(({ object, count, client, id }) => ({ object, count, client, id }))
  expect(entries).toEqual([
    { object: 'b', count: 1, client: 'at 60002', id: 2 },
    { object: 'a', count: 2, client: 'at 60000', id: 0 },
    { object: 'b', count: 1, client: 'at 1', id: 1 },
  ])
  log.most = 1
  refuse('c', 60_003)
  expect(log.entries.map(({ object }) => object)).toEqual(['c'])
  expect(log.counts.key).toBe(5)
})
