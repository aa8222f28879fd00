/** `holdfast cli`: runs one command, the commands on stdin, or a prompt. */
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { buffer } from 'node:stream/consumers'
import { fromUtf8, splitArgs } from '../../../shared/config/split-args.ts'
import { readTarget, type Target } from '../../core/connect/target.ts'
import { attempt, exitCodes } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { TargetFlags } from '../../core/flags/flags.ts'
import { shell, sleep } from '../../core/io/ports.ts'
import { print, warn } from '../../core/output/output.ts'
import { Client } from './client.ts'
import { csv, formatted, json, raw } from './format.ts'

interface CliFlags extends TargetFlags {
  /** Undefined: raw unless stdout is a terminal. */
  readonly raw?: boolean
  readonly csv?: boolean
  readonly json?: boolean
  readonly followRedirects?: boolean
  readonly resp2?: boolean
  readonly resp3?: boolean
  readonly stdinArgument?: boolean
  /** -1 for ever. */
  readonly repeat: number
  readonly interval?: number
  readonly scan?: boolean
  readonly pattern: string
  readonly pipe?: boolean
}

/** A first word that names the target: a URL, host:port, a port, an IPv4 address, or a socket's path. */
const TARGET = /^(redis|valkey|unix)[a-z+]*:\/\/|^[^ ]*:\d+$|^[\d.]+$|^\.{0,2}\//
/** Editors put it at the start of a file, and `cat` thus at the start of later lines. */
const BYTE_ORDER_MARK = /^\xef\xbb\xbf/
const BAD_QUOTES = 'a quote is not closed, or no space follows it'
/** Lines with these words may hold a password, and are kept out of the history. */
const SECRET = /\b(auth2?|setuser|requirepass|masterauth|primaryauth|auth-pass|sentinel-pass)\b/i

export async function cli(given: string[], flags: CliFlags): Promise<number> {
  const url = TARGET.test(given[0] ?? '') ? given[0] : undefined
  const words = asBytes(url === undefined ? given : given.slice(1))
  if (flags.stdinArgument && words.length === 0) throw new Mistake('-x needs a command.')
  if ((flags.scan || flags.pipe) && words.length > 0) throw new Mistake('--scan and --pipe take no command.')
  const isRaw = flags.raw ?? !shell().stdout.isTTY
  const named = readTarget(url, flags, 'server')
  // It shows what an application would see, so it does not log in as the nodes do.
  const target: Target = { ...named, loginAt: address => named.appliance?.loginAt(address) }
  const isOfWholeCluster =
    target.inPod === 'implied'
      ? !target.sentinels
      : target.addresses.length === 0 && target.appliance?.isCluster === true
  const client = new Client(target, {
    format: flags.json ? json : flags.csv ? csv : isRaw ? raw : formatted,
    resp3: flags.resp3 ?? (flags.json === true && !flags.resp2),
    followsRedirects: flags.followRedirects === true || isOfWholeCluster,
    hasPrompt: words.length === 0 && shell().stdin.isTTY,
    patienceMs: (flags.timeout ?? Infinity) * 1000,
  })
  try {
    await client.connect()
    if (flags.stdinArgument) words.push(await buffer(shell().stdin))
    return (await work(client, words, flags)) ? exitCodes.ok : exitCodes.failed
  } finally {
    client.close()
  }
}

function work(client: Client, words: Buffer[], flags: CliFlags): Promise<boolean> {
  if (flags.scan) return client.scan(flags.pattern)
  if (flags.pipe) return client.pipe(shell().stdin).finally(() => shell().stdin.destroy())
  if (words.length > 0) return repeat(client, words, flags)
  return shell().stdin.isTTY ? prompt(client) : batch(client)
}

/** Node decodes its arguments as UTF-8, which damages other bytes; Linux still has them. */
function asBytes(words: readonly string[]): Buffer[] {
  const decoded = words.map(word => Buffer.from(word))
  if (process.platform !== 'linux' || !words.some(word => word.includes('\ufffd'))) return decoded
  const all = readFileSync('/proc/self/cmdline', 'latin1').split('\0').slice(0, -1)
  const exact = all.slice(-words.length).map(word => Buffer.from(word, 'latin1'))
  return words.every((word, at) => exact[at]?.toString() === word) ? exact : decoded
}

/** The words of a line of bytes, by the quoting rules of redis-cli; null if its quotes are wrong. */
function parse(line: string): Buffer[] | null {
  return splitArgs(line)?.map(word => Buffer.from(word, 'latin1')) ?? null
}

async function repeat(client: Client, words: Buffer[], { repeat, interval }: CliFlags): Promise<boolean> {
  for (let done = 0; done !== repeat; done++) {
    if (done > 0 && interval !== undefined) await sleep(interval * 1000)
    if (!(await client.run(words))) return false
  }
  return true
}

/** Goes on after an error reply, but not after a lost connection. */
async function batch(client: Client): Promise<boolean> {
  let allWent = true
  let number = 0
  for await (const line of linesOf(shell().stdin.setEncoding('latin1'))) {
    number++
    const words = line.includes('\0') ? null : parse(line.replace(BYTE_ORDER_MARK, ''))
    if (words === null)
      warn(`Line ${number} was skipped: ${line.includes('\0') ? 'it has a zero byte' : BAD_QUOTES}.`)
    if (words === null || (words.length > 0 && !(await client.run(words)))) allWent = false
  }
  return allWent
}

async function* linesOf(chunks: AsyncIterable<string>): AsyncGenerator<string> {
  let begun = ''
  for await (const chunk of chunks) {
    const lines = chunk.split('\n')
    lines[0] = begun + lines[0]
    begun = lines.pop()!
    yield* lines
  }
  yield begun
}

async function prompt(client: Client): Promise<boolean> {
  const terminal = createInterface({ input: shell().stdin, output: shell().stdout, historySize: 1000 })
  let isOpen = true
  let isRunning = false
  const ask = () => {
    if (!isOpen) return
    terminal.setPrompt(client.prompt)
    terminal.prompt()
  }
  terminal.on('history', lines => SECRET.test(lines[0] ?? '') && lines.shift())
  terminal.on('close', () => {
    isOpen = false
  })
  // Ctrl-C ends a command that blocks or listens by closing its connection; the next one opens another.
  terminal.on('SIGINT', () => {
    if (isRunning) client.close()
    else terminal.close()
    isRunning = false
  })
  ask()
  for await (const line of terminal) {
    const words = parse(fromUtf8(line))
    if (/^ *(quit|exit) *$/i.test(line)) break
    if (/^ *clear *$/i.test(line)) console.clear()
    else if (/^ *(help|\?) *$/i.test(line))
      print('Type a command, or quit. COMMAND DOCS <name> describes one.')
    else if (words === null) warn(`This was not sent: ${BAD_QUOTES}.`)
    else if (words.length > 0) {
      isRunning = true
      const result = await attempt(client.run(words))
      if (!isRunning) await attempt(client.connect())
      else if (result instanceof Mistake) warn(result.message)
      isRunning = false
    }
    ask()
  }
  terminal.close()
  return true
}
