/**
 * Backups in a bucket of S3, or of a store that speaks its protocol. An object is one PUT, so an upload that
 * fails leaves nothing. A file of credentials is read for each request: whoever renews them need not tell us.
 */
import { hash } from 'node:crypto'
import { stringify } from 'node:querystring'
import aws4 from 'aws4'
import { type Listed, StoreError } from '../../../backup/store.ts'
import { type ObjectStore, type StoreOptions, TransientError } from '../object-store.ts'
import { type Credentials, readCredentials } from '../secret-files.ts'
import { type HttpAnswer, HttpClient, type HttpRequest, isTransient } from './http-client.ts'
import { TemporaryCredentials } from './temporary-credentials.ts'
import { errorCodeIn, readXml } from './xml.ts'

/** The most that S3 takes in one PUT. */
const OBJECT_BYTES_MAX = 5 * 2 ** 30
/** An error about a signature repeats the request, and a session token in it, several times. */
const ERROR_BYTES_MAX = 64 * 1024
const TRANSIENT_CODES = ['RequestTimeout', 'OperationAborted', 'BadDigest', 'IncompleteBody']

interface Bucket {
  readonly name: string
  readonly prefix: string
  readonly endpoint: string
  /** Keys follow it. */
  readonly url: string
  /** The header. */
  readonly host: string
}

export function bucketOf(options: StoreOptions): Bucket {
  const [name = '', ...folders] = options.location.slice('s3://'.length).split('/').filter(Boolean)
  const endpoint = options.endpoint || `https://s3.${options.region}.amazonaws.com`
  const common = { name, endpoint, prefix: folders.map(folder => `${folder}/`).join('') }
  const { protocol, host, hostname, pathname } = new URL(endpoint)
  const path = pathname.replace(/\/?$/, '/')
  // Amazon's certificate does not cover a name with dots.
  const usual = options.endpoint === '' && !name.includes('.') ? 'virtual' : 'path'
  if ((options.addressing === 'auto' ? usual : options.addressing) === 'path')
    return { ...common, host, url: `${protocol}//${host}${path}${name}/` }
  const hasSubdomains = !/^([\d.]+|\[.*|localhost)$/.test(hostname)
  const virtual = `${name}.${host}`
  return { ...common, host: virtual, url: `${protocol}//${hasSubdomains ? virtual : host}${path}` }
}

function signed(request: HttpRequest, credentials: Credentials, region: string): HttpRequest {
  const { method, url, body = '' } = request
  const { accessKey: accessKeyId, secretKey: secretAccessKey, sessionToken } = credentials
  const headers = { ...request.headers, 'x-amz-content-sha256': hash('sha256', body) }
  const asked = { service: 's3', region, method, path: url.pathname + url.search, headers }
  const signature = aws4.sign(asked, { accessKeyId, secretAccessKey, sessionToken })
  return { ...request, headers: signature.headers as HttpRequest['headers'] }
}

export class S3Store implements ObjectStore {
  private readonly options: StoreOptions
  private readonly bucket: Bucket
  private readonly http: HttpClient
  private readonly temporary: TemporaryCredentials | null

  /** @param signal ends all requests */
  constructor(options: StoreOptions, signal?: AbortSignal) {
    this.options = options
    this.bucket = bucketOf(options)
    this.http = new HttpClient(signal)
    this.temporary = options.auth.endsWith('-identity') ? new TemporaryCredentials(options, this.http) : null
  }

  /** Object Lock demands a checksum, and MD5 is the one that all stores know. */
  async put(name: string, body: Uint8Array): Promise<void> {
    const headers = { 'content-md5': hash('md5', body, 'base64') }
    await this.request('PUT', this.bucket.prefix + name, { body, headers })
  }

  get(name: string): Promise<Uint8Array> {
    return this.request('GET', this.bucket.prefix + name, { answerBytesMax: OBJECT_BYTES_MAX })
  }

  async list(folder: string): Promise<Listed[]> {
    const prefix = this.bucket.prefix + folder
    const query: Record<string, string> = { 'list-type': '2', delimiter: '/', 'max-keys': '1000', prefix }
    const listed: Listed[] = []
    for (const tokens = new Set(['']); ;) {
      const page = readXml(String(await this.request('GET', '', {}, query))).ListBucketResult
      if (page === undefined) break
      for (const { Key = '', Size } of page.Contents ?? [])
        listed.push({ name: String(Key).slice(prefix.length), bytes: Number(Size) })
      for (const { Prefix = '' } of page.CommonPrefixes ?? [])
        listed.push({ name: String(Prefix).slice(prefix.length, -1), bytes: 0 })
      if (page.IsTruncated !== 'true')
        return listed.filter(({ name }) => name !== '').sort((a, b) => (a.name < b.name ? -1 : 1))
      const token = String(page.NextContinuationToken ?? '')
      if (tokens.has(token)) break
      tokens.add(token)
      query['continuation-token'] = token
    }
    throw new StoreError(`Cannot use ${this.bucket.endpoint}: it does not speak S3`)
  }

  async remove(name: string): Promise<void> {
    try {
      await this.request('DELETE', this.bucket.prefix + name)
    } catch (error) {
      // Some stores tell that it is gone, as after a DELETE whose answer was lost.
      if (!(error instanceof StoreError && error.isUnreadable)) throw error
    }
  }

  private async request(
    method: string,
    key: string,
    more: Partial<HttpRequest> = {},
    query: Record<string, string> = {},
  ): Promise<Buffer> {
    const { bucket, temporary } = this
    const { credentialsFile, region } = this.options
    const credentials = temporary
      ? await temporary.credentials()
      : credentialsFile && readCredentials(credentialsFile)
    const url = new URL(bucket.url + key.split('/').map(encodeURIComponent).join('/'))
    url.search = stringify(query)
    const plain = { ...more, method, url, headers: { ...more.headers, host: bucket.host } }
    const answer = await this.http.send(
      bucket.endpoint,
      credentials ? signed(plain, credentials, region) : plain,
    )
    if (answer.status === 200 || (answer.status === 204 && method === 'DELETE')) return answer.body
    throw this.failure(answer, key)
  }

  private failure({ status, body }: HttpAnswer, key: string): StoreError {
    const { temporary, options } = this
    const { name: bucket, endpoint } = this.bucket
    const code = errorCodeIn(body.toString('utf8', 0, ERROR_BYTES_MAX))
    const answered = `${endpoint} answers with status ${status} (${code})`
    if (isTransient(status) || TRANSIENT_CODES.includes(code)) return new TransientError(answered)
    if (code === 'NoSuchKey') return new StoreError(`s3://${bucket}/${key} is missing`, true)
    if (code === 'NoSuchBucket') return new StoreError(`${endpoint} has no bucket ${bucket}`)
    if (status === 301 || code === 'AuthorizationHeaderMalformed')
      return new StoreError(`The bucket ${bucket} at ${endpoint} is not in the region ${options.region}`)
    if (status !== 401 && status !== 403 && !code.includes('Token')) return new StoreError(answered)
    const source = temporary
      ? `of ${options.auth}`
      : options.credentialsFile && `in ${options.credentialsFile}`
    const whom = source ? `the credentials ${source}` : 'a request without credentials'
    const refusal = `${endpoint} refuses ${whom} for the bucket ${bucket} (${code})`
    if (code !== 'AccessDenied') temporary?.forget()
    return temporary && code === 'ExpiredToken' ? new TransientError(refusal) : new StoreError(refusal)
  }
}
