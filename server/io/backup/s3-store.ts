/**
 * Backups in a bucket of S3, or of any store that speaks its protocol. The credentials come from one file,
 * which is read for each request, so that whoever renews them need not tell us.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { S3Client, S3Errors } from '@bradenmacdonald/s3-lite-client'
import { type Listed, StoreError } from '../../backup/store.ts'
import type { ObjectStore, StoreOptions } from './object-store.ts'
import { readCredentials } from './secret-files.ts'

/** For an answer, or its next bytes. An upload gets more, as for a link of 100 KB/s. */
const TIMEOUT_MS = 20_000
const BYTES_PER_MS = 100
const PAUSES_MS = [100, 500]

class Silence extends Error {}

/** The library cannot end a request, so one that is given up lasts until Node ends it. */
async function within<T>(work: Promise<T>, ms = TIMEOUT_MS): Promise<T> {
  const { promise: late, reject } = Promise.withResolvers<never>()
  const timer = setTimeout(() => reject(new Silence(`no answer within ${Math.round(ms / 1000)} s`)), ms)
  return Promise.race([work, late]).finally(() => clearTimeout(timer))
}

async function collect<T>(source: AsyncIterable<T>): Promise<T[]> {
  const iterator = source[Symbol.asyncIterator]()
  const all: T[] = []
  for (let step = await within(iterator.next()); !step.done; step = await within(iterator.next()))
    all.push(step.value)
  return all
}

function mayPass(error: unknown): boolean {
  if (error instanceof S3Errors.ServerError) return error.statusCode >= 500 || error.statusCode === 429
  return error instanceof TypeError
}

export class S3Store implements ObjectStore {
  private readonly options: StoreOptions
  private readonly endpoint: string
  private readonly bucket: string
  private readonly prefix: string

  constructor(options: StoreOptions) {
    const [bucket, ...folders] = options.location.slice('s3://'.length).split('/').filter(Boolean)
    this.options = options
    this.endpoint = options.endpoint || `https://s3.${options.region}.amazonaws.com`
    this.bucket = bucket!
    this.prefix = folders.map(folder => `${folder}/`).join('')
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    const body = bytes as Uint8Array<ArrayBuffer>
    const ms = TIMEOUT_MS + bytes.length / BYTES_PER_MS
    await this.request(name, (client, key) => within(client.putObject(key, body), ms))
  }

  get(name: string): Promise<Uint8Array> {
    return this.request(name, async (client, key) => {
      const { body } = await within(client.getObject(key))
      return Buffer.concat(body === null ? [] : await collect(body))
    })
  }

  list(folder: string): Promise<Listed[]> {
    return this.request(folder, async (client, prefix) => {
      const found = await collect(client.listObjectsGrouped({ prefix, delimiter: '/' }))
      const listed = found.map(each =>
        each.type === 'Object'
          ? { name: each.key.slice(prefix.length), bytes: each.size }
          : { name: each.prefix.slice(prefix.length, -1), bytes: 0 },
      )
      return listed.filter(({ name }) => name !== '')
    })
  }

  remove(name: string): Promise<void> {
    return this.request(name, (client, key) => within(client.deleteObject(key)))
  }

  private async request<T>(name: string, work: (client: S3Client, key: string) => Promise<T>): Promise<T> {
    const { bucket, endpoint: endPoint, options } = this
    const pathStyle = options.endpoint !== '' || bucket.includes('.')
    for (let tries = 0; ; tries++) {
      const credentials = options.credentialsFile === '' ? {} : readCredentials(options.credentialsFile)
      try {
        const client = new S3Client({ endPoint, bucket, region: options.region, pathStyle, ...credentials })
        return await work(client, this.prefix + name)
      } catch (error) {
        if (tries === PAUSES_MS.length || !mayPass(error)) throw this.explain(error as Error, name)
      }
      await sleep(PAUSES_MS[tries])
    }
  }

  /** Of the store's own words only the code is repeated: its messages may quote the credentials. */
  private explain(error: Error, name: string): StoreError {
    const { bucket, endpoint, options } = this
    if (error instanceof Silence || error instanceof TypeError) {
      const { code, message } = (error.cause ?? error) as NodeJS.ErrnoException
      return new StoreError(`Cannot reach ${endpoint}: ${code ?? message}`)
    }
    if (!(error instanceof S3Errors.ServerError)) {
      const why =
        error instanceof S3Errors.S3Error ? error.message.replace(/\.$/, '') : 'it does not speak S3'
      return new StoreError(`Cannot use ${endpoint}: ${why}`)
    }
    const { statusCode } = error
    const code = /^[A-Za-z.]{1,64}$/.test(error.code) ? error.code : 'an unknown error'
    if (code === 'NoSuchKey') return new StoreError(`s3://${bucket}/${this.prefix}${name} is missing`, true)
    if (code === 'NoSuchBucket') return new StoreError(`${endpoint} has no bucket ${bucket}`)
    if (statusCode === 301 || code === 'AuthorizationHeaderMalformed')
      return new StoreError(`The bucket ${bucket} at ${endpoint} is not in the region ${options.region}`)
    if (statusCode !== 401 && statusCode !== 403 && !code.includes('Token'))
      return new StoreError(`${endpoint} answers with status ${statusCode} (${code})`)
    const whom = options.credentialsFile
      ? `the credentials in ${options.credentialsFile}`
      : 'a request without credentials'
    return new StoreError(`${endpoint} refuses ${whom} for the bucket ${bucket} (${code})`)
  }
}
