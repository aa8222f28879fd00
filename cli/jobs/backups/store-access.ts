/** How a tool reaches a store: with which credentials, and for how long it tries. */
import {
  checkEndpoint,
  checkLocation,
  checkRegion,
  DEFAULT_REGION,
} from '../../../server/config/directives/backup.ts'
import type { ObjectStore, StoreOptions } from '../../../server/io/backup/object-store.ts'
import { type Failure, openStore } from '../../../server/io/backup/open-store.ts'
import { readCredentials, readKeys } from '../../../server/io/backup/secret-files.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { shellWord } from '../../core/output/hints.ts'
import { warn } from '../../core/output/output.ts'
import type { StoreFlags } from './flags.ts'

const RETRY_MS = 30_000
/** An address at which nothing has answered yet is more likely a typo than an outage. */
const UNREACHED_RETRY_MS = 5000
const QUIET_MS = 6000

type Told = Partial<StoreOptions> & Pick<StoreOptions, 'location'>

/**
 * The flags count before what the target has told.
 * @param isOurs the target is the operator's own appliance, or the release of this pod
 * @throws Mistake, StoreError
 */
export function storeOptions(flags: StoreFlags, told: Told, isOurs: boolean): StoreOptions {
  const options = {
    location: checked('--from', told.location, checkLocation),
    endpoint: checked('--s3-endpoint', flags.s3Endpoint ?? told.endpoint ?? '', checkEndpoint),
    region: checked('--s3-region', flags.s3Region ?? told.region ?? DEFAULT_REGION, checkRegion),
    addressing: flags.s3Addressing || told.addressing || 'auto',
    auth: flags.s3Auth || (!flags.credentialsFile && told.auth) || 'file',
    credentialsFile: flags.credentialsFile ?? told.credentialsFile ?? '',
    keyFile: flags.keyFile ?? told.keyFile ?? '',
  }
  if (!isOurs && options.location.startsWith('s3://')) demandConsent(flags, told, options)
  return options
}

function checked(flag: string, value: string, check: (value: string) => string | null): string {
  const reason = check(value)
  if (reason !== null) throw new Mistake(`${flag} is invalid: ${reason}.`)
  return value
}

/**
 * A server's word neither makes us use our identity nor decides where our token goes. Of a plain key only the
 * ID leaves, with a signature that no other host accepts.
 */
function demandConsent(
  flags: StoreFlags,
  told: Told,
  { auth, endpoint, credentialsFile }: StoreOptions,
): void {
  const place =
    flags.s3Endpoint === undefined && endpoint !== '' ? ` --s3-endpoint ${shellWord(endpoint)}` : ''
  if (auth !== 'file' && !flags.s3Auth)
    throw new Mistake(
      `The target has an identity for its store. To use that of this process, add ` +
        `--s3-auth ${shellWord(auth)}${place}; or name a --credentials-file.`,
    )
  if (place === '') return
  const isOwnFile = credentialsFile !== '' && !told.credentialsFile
  if (auth !== 'file' || (isOwnFile && readCredentials(credentialsFile).sessionToken !== ''))
    throw new Mistake(
      `Your token goes only to a store that you name. If you trust the target's, add${place}.`,
    )
}

export function isWorthRetrying({ error, failingMs, hasWorked }: Failure): boolean {
  return failingMs < (hasWorked || error.kind !== 'unreachable' ? RETRY_MS : UNREACHED_RETRY_MS)
}

/** @throws StoreError */
export function openForTool(options: StoreOptions, isQuiet = false): ObjectStore & Disposable {
  let mayWarn = !isQuiet
  return openStore(options, options.keyFile === '' ? [] : readKeys(options.keyFile), failure => {
    if (!isWorthRetrying(failure)) return false
    if (mayWarn && failure.failingMs > QUIET_MS) {
      mayWarn = false
      warn(`${failure.error.message}; trying again for up to ${RETRY_MS / 1000} s.`)
    }
    return true
  })
}
