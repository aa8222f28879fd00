/*
 * Random programs that use the whole language. They note what they compute and the errors that they catch, and
 * are broken into lines at random, so that line numbers are compared too.
 */
import { type Choices, SHOW } from './choices.ts'

const PRELUDE = `${SHOW}
local notes, steps = {}, 0
local function note(...) notes[#notes + 1] = show(...) return ... end
local function step() steps = steps + 1 if steps > 150 then error('enough') end end
local events = {}
for _, e in ipairs({'add', 'sub', 'mul', 'div', 'mod', 'pow', 'unm', 'concat', 'lt', 'eq', 'index', 'call'}) do
  events['__' .. e] = function(a, b) note(e, type(a), type(b)) return #e, e end
end
events.__newindex = function(t, k, v) note('newindex', k, v) end
local function magic() return setmetatable({}, events) end
local function id(...) return ... end
local n1, n2, s1, t1, t2, f1 = 3, 7.5, 'text', {1, 2, 3, x = 'y'}, {}, id`

type Kind = 'n' | 's' | 't' | 'f' | 'v'
const KINDS: Kind[] = ['n', 's', 't', 'f', 'v']
const KEYS = ['1', '2', '3', '4', '5', '6', '9', '17', '-1', '1.5', "'x'", "'y'", "'name'", "'k1'", 'true']

class Writer {
  private readonly c: Choices
  /** The first letter of a variable is the kind of value that it usually has. */
  private variables = ['n1', 'n2', 's1', 't1', 't2', 'f1']
  private made = 2
  private inLoop = false
  private hasVararg = true

  constructor(choices: Choices) {
    this.c = choices
  }

  private variable(kind: Kind): string {
    return this.c.pick(this.variables.filter(name => kind === 'v' || name[0] === kind))
  }

  private fresh(kind: Kind = this.c.pick(KINDS)): string {
    return `${kind}${++this.made}`
  }

  private list(depth: number, least = 0): string {
    return this.c.some(least, 3, () => this.value('v', depth)).join(' , ')
  }

  private key(depth: number): string {
    return this.c.below(4) > 0 ? this.c.pick(KEYS) : this.value(this.c.pick(['n', 's']), depth)
  }

  /** Never a constant zero, and no key that is a table or function: Lua orders those by their address. */
  private value(wanted: Kind, depth: number): string {
    const { c } = this
    const kind = c.below(40) === 0 ? 'v' : wanted
    if (depth <= 0 || c.below(5) === 0) {
      if (kind === 'n' && c.below(2) === 0) return c.pick(['1', '2', '5', '0.25', '1e3', '0x10', "'4'"])
      if (kind === 's' && c.below(2) === 0) return c.pick(["'a'", '"b\\n"', '[[c]]', "''", "'10'"])
      return kind === 'v' && c.below(3) === 0 ? c.pick(['nil', 'true', 'false']) : this.variable(kind)
    }
    const of = (each: Kind) => this.value(each, depth - 1)
    const forms: Record<Kind, (() => string)[]> = {
      n: [
        () => `${of('n')} ${c.pick(['+', '-', '*', '/', '%'])} ${of('n')}`,
        () => `( ${of('n')} ${c.pick(['+', '-', '*'])} ${of('n')} )`,
        () => `${this.variable('n')} ^ 2`,
        () => `- ${this.variable('n')}`,
        () => `# ${this.variable(c.pick(['s', 't']))}`,
        () => `select ( '#' , ${this.list(depth - 1, 1)} )`.replace('select (', 'select('),
      ],
      s: [() => `( ${of('s')} .. ${of('s')} .. ${of('s')} ) : sub( 1 , 9 )`, () => `type( ${of('v')} )`],
      t: [() => this.table(depth - 1), () => this.table(depth - 1), () => c.pick(['magic( )', '{ }'])],
      f: [() => `function ${this.body(depth - 1)}`],
      v: [
        ...KINDS.map(each => () => of(each)),
        () => `${of('v')} ${c.pick(['and', 'or', '==', '~='])} ${of('v')}`,
        () => `( ${of('n')} ${c.pick(['<', '<=', '>', '>='])} ${of('n')} )`,
        () =>
          `( magic( ) ${c.pick(['+', '..', '<', '<=', '==', '^', '%'])} ${c.pick(['magic( )', of('v')])} )`,
        () => `not ${of('v')}`,
        () => `( ${of('v')} )`,
        () => `${this.variable('t')} [ ${this.key(depth - 1)} ]`,
        () => `${this.variable('t')} . ${c.pick(['x', 'y', 'x . y'])}`,
        () => this.call(depth - 1),
        () => this.call(depth - 1),
        () => (this.hasVararg ? '...' : 'nil'),
      ],
    }
    return c.pick(forms[kind])()
  }

  private table(depth: number): string {
    const { c } = this
    const entry = () =>
      c.pick(['', '', '', `${c.pick(['x', 'y', 'name', 'k1'])} = `, `[ ${c.pick(KEYS)} ] = `]) +
      this.value('v', depth)
    return `{ ${c.some(0, 6, entry).join(c.pick([' , ', ' ; ']))} }`
  }

  private call(depth: number): string {
    const { c } = this
    const args = this.list(depth)
    return c.pick([
      () => `${this.variable('f')}( ${args} )`,
      () => `note( ${args} )`,
      () => `note( pcall( ${this.value('f', depth + 1)} ${args && `, ${args}`} ) )`,
      () => `unpack( ${this.variable('t')} )`,
      () => `table.${c.pick(['insert', 'remove'])}( ${this.variable('t')} , ${c.pick(['1', '2'])} )`,
      () => `note( coroutine.wrap( function ${this.body(depth)} )( ${args} ) )`,
      () => c.pick([`pcall( coroutine.yield )`, `id( ${args} )`, `error( 'mine' , ${c.below(4)} )`]),
    ])()
  }

  private scoped(names: string[], inLoop: boolean, write: () => string): string {
    const before = [this.variables, this.inLoop, this.hasVararg] as const
    this.variables = [...this.variables, ...names]
    this.inLoop = inLoop
    const text = write()
    ;[this.variables, this.inLoop, this.hasVararg] = before
    return text
  }

  private body(depth: number): string {
    const names = this.c.some(0, 2, () => this.fresh('v'))
    return this.scoped(names, false, () => {
      this.hasVararg = this.c.below(2) === 0
      const parameters = [...names, ...(this.hasVararg ? ['...'] : [])].join(' , ')
      return `( ${parameters} ) step( ) ; ${this.statements(depth)} return ${this.list(depth + 1)} end`
    })
  }

  private statements(depth: number): string {
    return this.c.some(1, 3, () => `${this.statement(depth)} ;`).join(' ')
  }

  private block(depth: number, names: string[] = [], inLoop = this.inLoop): string {
    return this.scoped(names, inLoop, () => this.statements(depth - 1))
  }

  private statement(depth: number): string {
    const { c } = this
    const test = () => this.value('v', 2)
    const target = () => (c.below(2) === 0 ? this.variable('v') : `${this.variable('t')} [ ${c.pick(KEYS)} ]`)
    const simple = [
      () => {
        const name = this.fresh()
        const text = `local ${name} = ${this.value(name[0] as Kind, depth + 1)}`
        this.variables = [...this.variables, name]
        return text
      },
      () => {
        const names = c.some(1, 3, () => this.fresh('v'))
        const text = `local ${names.join(' , ')} = ${this.list(depth + 1, 1)}`
        this.variables = [...this.variables, ...names]
        return text
      },
      () => {
        const kind = c.pick(KINDS.slice(0, 4))
        return `${this.variable(kind)} = ${this.value(kind, depth + 1)}`
      },
      () => `${this.variable('t')} [ ${c.pick(KEYS)} ] = ${c.pick(['nil', this.value('v', depth)])}`,
      () => `${c.some(1, 3, target).join(' , ')} = ${this.list(1, 1)}`,
      () => `note( ${this.list(depth + 1, 1)} )`,
      () => this.call(depth),
      () => (this.inLoop ? `if ${test()} then break end` : 'note( t1 , t2 )'),
    ]
    if (depth <= 0 || c.below(2) === 0) return c.pick(simple)()
    const [n, v, f] = [this.fresh('n'), this.fresh('v'), this.fresh('f')]
    const iterator = c.pick(['pairs( $ )', 'ipairs( $ )', 'next , $'])
    return c.pick([
      () =>
        `if ${test()} then ${this.block(depth)} elseif ${test()} then ${this.block(depth)} else note( ) end`,
      () => `do ${this.block(depth)} end`,
      () =>
        `for ${n} = ${c.pick(['1 , 3', '3 , 1 , -1', '0.1 , 1 , 0.3', "'1' , n1", 's1 , 2'])} do step( ) ${this.block(depth, [n], true)} end`,
      () =>
        `for ${n} , ${v} in ${iterator.replace('$', () => this.table(1))} do ${this.block(depth, [n, v], true)} end`,
      () => `while ${test()} do step( ) ${this.block(depth, [], true)} end`,
      () =>
        `repeat step( ) local ${v} = ${test()} ; ${this.block(depth, [v], true)} until ${v} or steps % 3 == 1`,
      () =>
        `for ${v} in coroutine.wrap( function ( ) ${this.scoped([], false, () => this.yielding(depth))} end ) do note( ${v} ) end`,
      () => {
        this.variables = [...this.variables, f]
        return `local function ${f} ${this.body(depth - 1)}`
      },
    ])()
  }

  private yielding(depth: number): string {
    this.hasVararg = false
    return `for i = 1 , 2 do ${this.statements(depth - 1)} note( coroutine.yield( i , ${this.value('v', 1)} ) ) end`
  }

  program(): string {
    const parts = this.c.some(3, 6, () => `note( pcall( function ${this.body(2)} , 1 , nil ) ) ;`)
    const broken = parts.join(' ').replace(/ /g, () => (this.c.below(6) === 0 ? '\n' : ' '))
    return `${PRELUDE}\n${broken}\nreturn notes`
  }
}

export function randomProgram(choices: Choices): string {
  return new Writer(choices).program()
}

/** Changes a table at random, and notes its length and order. */
export function randomTableUse(c: Choices): string {
  const range = c.pick([4, 12, 40, 200])
  const key = () =>
    c.pick([
      `${c.below(range)}`,
      `${1 + c.below(range)}`,
      `'k${c.below(range)}'`,
      '#t + 1',
      '#t',
      `${c.below(9)}.5`,
    ])
  const change = () =>
    c.pick([
      () => `t[${key()}] = ${c.pick(['1', '2', 'nil'])}`,
      () => `t[${key()}] = true`,
      () => `for i = ${c.below(range)}, ${c.below(range)} do t[i] = ${c.pick(['i', 'nil'])} end`,
      () => `table.insert(t, ${c.pick(['', `${c.below(range) - 2}, `])}7)`,
      () => `table.remove(t${c.pick(['', `, ${c.below(range)}`])})`,
      () => 'notes[#notes + 1] = #t',
    ])()
  const start = c.some(0, c.pick([0, 5, 60]), () =>
    c.pick(['1', '2', 'nil', `k${c.below(9)} = 1`, `[${c.below(9)}] = 3`]),
  )
  const changes = c.some(1, 60, change).join(' ')
  return `${SHOW} local t, notes = {${start}}, {} ${changes} return {show(t), notes}`
}
