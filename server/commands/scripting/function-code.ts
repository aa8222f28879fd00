/** What the subcommands of FUNCTION do. It is loaded with the first of them. */

import { visibleKeys } from '../../../shared/acl/reach.ts'
import { matchGlob } from '../../../shared/bytes/glob.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { subcommandSyntax } from '../../../shared/command/help.ts'
import { Args } from '../../../shared/resp/args.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { triesLaterVersions } from '../../persistence/file-dialect.ts'
import { dumpLibraries, portableLibraries, readLibraries } from '../../rdb/function-payload.ts'
import { flagNames } from '../../scripting/flags.ts'
import type { Policy } from '../../scripting/functions/functions.ts'
import { type Library, readMetadata } from '../../scripting/functions/library.ts'
import { marked, ownerOf, unmarked } from '../../scripting/functions/owners.ts'
import type { NodeContext } from '../../subsystems.ts'
import { changeLibraries } from './change-libraries.ts'

const POLICIES: Record<string, Policy> = { FLUSH: 'flush', APPEND: 'append', REPLACE: 'replace' }

export function loadLibrary(ctx: NodeContext, args: Args): void {
  const { reply, node } = ctx
  let replace = false
  for (let i = 2; i < args.argc - 1; i++) {
    if (!args.is(i, 'REPLACE')) return reply.error(`ERR Unknown option given: ${args.text(i)}`)
    replace = true
  }
  const given = unmarked(args.bytes(args.argc - 1))
  const { code } = given
  const head = readMetadata(code)
  if ('error' in head) return reply.error(`ERR ${head.error}`)
  const make = (): string | null => node.scripting.functions.load(code, replace)
  const logged = (): Args => (given.owner === null ? args : replaced(args, args.argc - 1, code))
  changeLibraries(ctx, args, { codes: [given], make, logged, result: () => head.name })
}

function replaced(args: Args, at: number, bytes: Uint8Array): Args {
  return Args.ofList(Array.from({ length: args.argc }, (_, i) => (i === at ? bytes : args.view(i))))
}

/** A library's code for the caller. A confined user gets its own as it has loaded it. */
function exported(ctx: NodeContext, library: Library): Uint8Array {
  const owner = ownerOf(ctx.server.metadata, library)
  return marked(library.code, owner === ctx.client.user && visibleKeys(ctx) !== null ? null : owner)
}

/** A confined user sees another's library only with a right on the key of its name. */
function visibleLibraries(ctx: NodeContext): Library[] {
  const sees = visibleKeys(ctx)
  return [...ctx.node.scripting.functions.libraries.values()].filter(library => {
    const owner = ownerOf(ctx.server.metadata, library)
    return sees === null || owner === null || owner === ctx.client.user || sees(latin1Bytes(library.name))
  })
}

export function replyDump(ctx: NodeContext): void {
  const codes = visibleLibraries(ctx).map(each => marked(each.code, ownerOf(ctx.server.metadata, each)))
  ctx.reply.bulkBytes(dumpLibraries(codes))
}

export function deleteLibrary(ctx: NodeContext, args: Args): void {
  const name = args.text(2)
  const make = (): string | null => (ctx.node.scripting.functions.delete(name) ? null : 'Library not found')
  changeLibraries(ctx, args, { deleted: [name], make })
}

export function flushLibraries(ctx: NodeContext, args: Args): void {
  const { reply } = ctx
  if (args.argc > 3) return reply.error(subcommandSyntax(args, 'FUNCTION'))
  if (args.argc === 3 && !args.is(2, 'SYNC') && !args.is(2, 'ASYNC')) {
    return reply.error('ERR FUNCTION FLUSH only supports SYNC|ASYNC option')
  }
  const { functions } = ctx.node.scripting
  changeLibraries(ctx, args, {
    deleted: functions.libraries.keys(),
    make: () => functions.take([], 'flush'),
  })
}

export function listLibraries(ctx: NodeContext, args: Args): void {
  const { reply } = ctx
  const options = readListOptions(args)
  if (typeof options === 'string') return reply.error(options)
  const { pattern, withCode } = options
  const shown = visibleLibraries(ctx).filter(
    ({ name }) =>
      pattern === null || matchGlob(pattern, 0, pattern.length, latin1Bytes(name), 0, name.length, true),
  )
  reply.array(shown.length)
  for (const library of shown) replyLibrary(reply, library, withCode ? exported(ctx, library) : null)
}

export function replyStats(ctx: NodeContext): void {
  const { reply, server, node } = ctx
  const { functions, runner } = node.scripting
  const { slow } = runner
  const { running } = slow
  if (running !== null && !running.job.isFunction) return reply.error(server.busy!)
  reply.map(2)
  reply.bulkText('running_script')
  if (running === null) reply.null()
  else {
    reply.map(3)
    reply.bulkText('name')
    reply.bulkText(running.job.what.name)
    reply.bulkText('command')
    // The keys and arguments may be those of another user.
    const shown = visibleKeys(ctx) === null ? running.request.argc : 2
    reply.array(shown)
    for (let i = 0; i < shown; i++) reply.bulkBytes(running.request.bytes(i))
    reply.bulkText('duration_ms')
    reply.integer(Math.floor(slow.elapsed() / 1000))
  }
  reply.bulkText('engines')
  reply.map(1)
  reply.bulkText('LUA')
  reply.map(2)
  reply.bulkText('libraries_count')
  reply.integer(functions.libraries.size)
  reply.bulkText('functions_count')
  reply.integer(functions.count)
}

export function restoreLibraries(ctx: NodeContext, args: Args): void {
  const { reply } = ctx
  if (args.argc > 4) return reply.error(subcommandSyntax(args, 'FUNCTION'))
  const policy = args.argc === 4 ? POLICIES[args.keyword(3)] : 'append'
  if (policy === undefined) {
    const known = 'FLUSH, APPEND or REPLACE'
    return reply.error(`ERR Wrong restore policy given, value should be either ${known}.`)
  }
  const { functions } = ctx.node.scripting
  const read = readLibraries(args.buf, args.off[2]!, args.len[2]!, triesLaterVersions(ctx.server))
  if (typeof read === 'string') return reply.error(`ERR ${read}`)
  const given = read.map(unmarked)
  const codes = given.map(({ code }) => code)
  const isMarked = given.some(({ owner }) => owner !== null)
  changeLibraries(ctx, args, {
    codes: given,
    keepsOwners: true,
    deleted: policy === 'flush' ? functions.libraries.keys() : [],
    make: () => functions.take(codes, policy),
    logged: () => replaced(args, 2, isMarked ? dumpLibraries(codes) : portableLibraries(args.view(2))),
  })
}

function readListOptions(args: Args): { pattern: Uint8Array | null; withCode: boolean } | string {
  let pattern: Uint8Array | null = null
  let withCode = false
  for (let i = 2; i < args.argc; i++) {
    if (!withCode && args.is(i, 'WITHCODE')) withCode = true
    else if (pattern === null && args.is(i, 'LIBRARYNAME')) {
      if (i + 1 === args.argc) return 'ERR library name argument was not given'
      pattern = args.bytes(++i)
    } else return `ERR Unknown argument ${args.text(i)}`
  }
  return { pattern, withCode }
}

function replyLibrary(reply: ReplyWriter, { name, functions }: Library, code: Uint8Array | null): void {
  reply.map(code === null ? 3 : 4)
  reply.bulkText('library_name')
  reply.bulkText(name)
  reply.bulkText('engine')
  reply.bulkText('LUA')
  reply.bulkText('functions')
  reply.array(functions.size)
  for (const each of functions.values()) {
    reply.map(3)
    reply.bulkText('name')
    reply.bulkText(each.name)
    reply.bulkText('description')
    if (each.description === null) reply.null()
    else reply.bulkText(each.description)
    reply.bulkText('flags')
    const names = flagNames(each.flags)
    reply.set(names.length)
    for (const flag of names) reply.status(flag)
  }
  if (code === null) return
  reply.bulkText('library_code')
  reply.bulkBytes(code)
}
