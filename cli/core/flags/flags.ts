/** The flags by which every tool names its target; connect/target.ts gives them their meaning. */
import { type Command, InvalidArgumentError, Option } from 'commander'
import { DURATION_FORMS, readDuration, readSize, SIZE_FORMS } from './quantities.ts'
import { readTime } from './times.ts'

export interface TargetFlags {
  readonly url?: string
  readonly host?: string
  readonly port?: string
  readonly socket?: string
  readonly sentinel?: string[]
  readonly data?: string
  readonly name?: string
  readonly db?: string
  readonly user?: string
  readonly password?: string
  readonly pass?: string
  readonly sentinelUser?: string
  readonly sentinelPassword?: string
  readonly tls?: boolean
  readonly cacert?: string
  readonly cert?: string
  readonly key?: string
  readonly sni?: string
  readonly insecure?: boolean
  /** Seconds. */
  readonly timeout?: number
  /** Only in a pod of the chart. */
  readonly loan?: Loan
}

/** What a pod lends to a tool (cli/commands/pod.ts). */
export interface Loan {
  /** The release as a target, with its logins and certificates. */
  flags(): TargetFlags
  /** Whether the host belongs to the release. */
  covers(host: string): boolean
  /** Whether it may get the logins: it belongs to the release, or only the release has named it. */
  mayGoTo(host: string): boolean
  /** @throws Mistake if the command is not to be aimed at the release */
  check(): void
}

const MAX_SECONDS = 86_400

export function seconds(text: string): number {
  const value = /^\d*\.?\d+$/.test(text) ? Number(text) : readDuration(text) / 1000
  if (value > 0 && value <= MAX_SECONDS) return value
  throw new InvalidArgumentError(
    `It must be a number of seconds above 0, at most ${MAX_SECONDS}, or ${DURATION_FORMS}.`,
  )
}

export function bytes(text: string): number {
  if (readSize(text) >= 0) return readSize(text)
  throw new InvalidArgumentError(`It must be ${SIZE_FORMS}.`)
}

export function unixSeconds(text: string): number {
  return wholeNumber(/^\d+$/.test(text) ? text : `${Math.floor(readTime(text) / 1000)}`)
}

export function wholeNumber(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('It must be a whole number.')
}

/** For a flag that may be repeated. */
export const collect = (value: string, before: string[] = []): string[] => [...before, value]

const TARGET_HELP = `
A target is host:port, ./path of a socket, or a URL: redis://user:password@host:port/db,
rediss:// (TLS), valkey://, unix:///path, redis+sentinel://host:port,host:port/name.
List several sentinels with commas. The default is HOLDFAST_URL, else the appliance in ./data,
or in a pod its release.`

export function addTargetFlags(command: Command): Command {
  command
    .helpOption('--help')
    .optionsGroup('Target:')
    .option('-u, --url <target>', 'the target')
    .option('-h, --host <host>', 'its host (default: 127.0.0.1)')
    .option('-p, --port <port>', 'its port')
    .option('-s, --socket <path>', 'its unix socket')
    .option('--sentinel <address>', 'a sentinel to ask; may be repeated', collect)
    .option('--name <name>', "the primary's name, if the sentinels monitor several (HOLDFAST_NAME)")
    .option('--sentinel-user <user>', 'the user on sentinels (HOLDFAST_SENTINEL_USER)')
    .option('--sentinel-password <password>', 'its password (HOLDFAST_SENTINEL_PASSWORD)')
  return addLoginFlags(command).addHelpText('after', TARGET_HELP)
}

/** How to connect to servers, for a tool that takes their addresses as arguments. */
export function addLoginFlags(command: Command): Command {
  return command
    .optionsGroup('Target:')
    .option('--data <directory>', 'the directory of "holdfast up": its appliance, with its password')
    .option('--user <user>', 'the user on servers (HOLDFAST_USER)')
    .option('-a, --password <password>', 'its password (HOLDFAST_PASSWORD, REDISCLI_AUTH)')
    .addOption(new Option('--pass <password>').hideHelp())
    .addOption(new Option('--no-auth-warning').hideHelp())
    .option('--tls', 'connect with TLS')
    .option('--cacert <file>', "the CA that signed the servers' certificates")
    .option('--cert <file>', 'a client certificate')
    .option('--key <file>', 'its private key')
    .option('--sni <name>', 'the name to ask for, and to expect in the certificate')
    .option('--insecure', 'accept any certificate')
    .addOption(
      new Option('-t, --timeout <seconds>', 'the longest wait for an answer: 5, and 60 in a transfer')
        .env('HOLDFAST_TIMEOUT')
        .argParser(seconds),
    )
}
