/**
 * The global variables of one interpreter: Lua's libraries and those that Redis adds. All tables in it are
 * read-only, so a script can leave nothing for the next one.
 */
import type { Environment } from '../compiler/compile.ts'
import { baseFunctions } from '../library/base.ts'
import { bitLibrary } from '../library/bit.ts'
import { jsonLibrary } from '../library/codecs/json.ts'
import { msgpackLibrary } from '../library/codecs/msgpack.ts'
import { structLibrary } from '../library/codecs/struct.ts'
import { collectionFunctions } from '../library/collection.ts'
import { coroutineLibrary } from '../library/coroutine.ts'
import { addMembers, library, type Members } from '../library/library.ts'
import { loadingFunctions } from '../library/loading.ts'
import { mathLibrary } from '../library/math.ts'
import { stringLibrary } from '../library/string/string.ts'
import { tableLibrary } from '../library/table.ts'
import type { Collector } from '../runtime/collector.ts'
import { failure } from '../runtime/errors.ts'
import { toText } from '../runtime/number-text.ts'
import { Field, Table } from '../runtime/table.ts'
import { beforeZero } from '../runtime/text-builder.ts'
import type { Argument, Value } from '../runtime/values.ts'
import type { LuaHost } from './host.ts'

export const KEYS = new Field('KEYS')
export const ARGV = new Field('ARGV')

/** The metatable of a table in which a name that is missing is an error. */
const STRICT = library({
  __index(_table?: Argument, key?: Argument) {
    const name = toText(key)
    if (name === null) throw failure('Second argument to luaProtectedTableError must be a string or number')
    throw failure(`Script attempted to access nonexistent global variable '${beforeZero(name)}'`)
  },
})

function strict(table: Table): Table {
  table.meta = STRICT
  table.readOnly = true
  return table
}

export class Globals implements Environment {
  readonly globals = new Table()
  /** For functions, `globals` is empty and shows one of these tables. */
  private readonly views: { readonly running: Table; readonly loading: Table } | null
  /** Where the values of KEYS and ARGV are in `globals`, which never grows. */
  private keysAt = 0
  private othersAt = 0

  /** @param loading what a library finds in `redis` or `server` while it is loaded; null for scripts */
  constructor(
    host: LuaHost,
    collector: Collector,
    redis: Members,
    loading: ((table: string) => Members) | null,
  ) {
    const { globals } = this
    const [api, cjson] = [library(redis), jsonLibrary()]
    cjson.readOnly = true
    const members = {
      ...{ _G: globals, ...baseFunctions, ...collectionFunctions(collector), ...loadingFunctions(this) },
      ...{
        coroutine: coroutineLibrary,
        table: tableLibrary,
        string: stringLibrary,
        math: mathLibrary(host.random),
      },
      ...{ os: library({ clock: () => host.seconds() }), bit: bitLibrary, struct: structLibrary },
      ...{ cjson, cmsgpack: msgpackLibrary, redis: api, server: api },
    }
    if (loading === null) {
      this.views = null
      strict(addMembers(globals, { ...members, KEYS: new Table(), ARGV: new Table() }))
      this.keysAt = globals.placeOf(KEYS.name)
      this.othersAt = globals.placeOf(ARGV.name)
    } else {
      const early = (table: string): Table => strict(library(loading(table)))
      const running = library(members)
      running.set('_G', running)
      this.views = {
        running: strict(running),
        loading: strict(library({ redis: early('redis'), server: early('server') })),
      }
      globals.meta = library({ __index: this.views.running })
      globals.readOnly = true
    }
  }

  readonly fixed = (name: string): Value =>
    name === KEYS.name || name === ARGV.name ? null : this.globals.get(name)

  /** Switches between the globals for a library that is being loaded and the full set. */
  showLoading(isLoading: boolean): void {
    this.globals.meta!.set('__index', isLoading ? this.views!.loading : this.views!.running)
  }

  setArguments(keys: Table, others: Table): void {
    const { nodes } = this.globals
    nodes[this.keysAt] = keys
    nodes[this.othersAt] = others
  }
}
