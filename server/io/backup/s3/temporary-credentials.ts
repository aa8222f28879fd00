/**
 * Temporary credentials, for a token that the platform gives to the process. The variables are those that EKS
 * sets and Amazon's tools read. Unlike them we try no chain of sources, only the one that is asked for.
 */
import { StoreError } from '../../../backup/store.ts'
import { checkEndpoint } from '../../../config/directives/backup.ts'
import { type StoreOptions, TransientError } from '../object-store.ts'
import { type Credentials, isToken, readToken } from '../secret-files.ts'
import { type HttpClient, type HttpRequest, isTransient } from './http-client.ts'
import { errorCodeIn, readXml } from './xml.ts'

/** Credentials must outlast the request's way to the store. */
const MARGIN_MS = 1000
const RENEW_PAUSE_MS = 5000

function variable(name: string): string {
  const value = process.env[name]
  if (!value) throw new StoreError(`The identity for the store needs the environment variable ${name}`)
  return value
}

function urlIn(name: string): URL {
  const reason = checkEndpoint(variable(name).split('?')[0]!)
  if (reason !== null) throw new StoreError(`${name} is invalid: ${reason}`)
  return new URL(variable(name))
}

export function stsEndpoint(region: string): URL {
  if (process.env.AWS_ENDPOINT_URL_STS) return urlIn('AWS_ENDPOINT_URL_STS')
  // Other names below amazonaws.com may be anybody's.
  if (!/^[a-z]{2}(-[a-z]+)+-\d+$/.test(region))
    throw new StoreError(`${region} is no region of Amazon, so web-identity needs AWS_ENDPOINT_URL_STS`)
  return new URL(`https://sts.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`)
}

interface Issuer {
  request(region: string): HttpRequest
  /** The access key, the secret, the session token and the time of expiry. */
  fieldsIn(answer: string): unknown[]
}

const sts: Issuer = {
  request(region) {
    const form = new URLSearchParams({
      Action: 'AssumeRoleWithWebIdentity',
      Version: '2011-06-15',
      RoleArn: variable('AWS_ROLE_ARN'),
      RoleSessionName: process.env.AWS_ROLE_SESSION_NAME || 'holdfast',
      WebIdentityToken: readToken(variable('AWS_WEB_IDENTITY_TOKEN_FILE')),
    })
    const headers = { 'content-type': 'application/x-www-form-urlencoded' }
    return { method: 'POST', url: stsEndpoint(region), headers, body: Buffer.from(String(form)) }
  },
  fieldsIn(xml) {
    const given = readXml(xml).AssumeRoleWithWebIdentityResponse?.AssumeRoleWithWebIdentityResult?.Credentials
    return ['AccessKeyId', 'SecretAccessKey', 'SessionToken', 'Expiration'].map(name => given?.[name])
  },
}

const podAgent: Issuer = {
  request: () => ({
    method: 'GET',
    isLocal: true,
    url: urlIn('AWS_CONTAINER_CREDENTIALS_FULL_URI'),
    headers: { authorization: readToken(variable('AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE')) },
  }),
  fieldsIn(json) {
    try {
      const { AccessKeyId, SecretAccessKey, Token, Expiration } = JSON.parse(json)
      return [AccessKeyId, SecretAccessKey, Token, Expiration]
    } catch {
      // The parser's message would quote the answer.
      return []
    }
  },
}

export class TemporaryCredentials {
  private readonly options: StoreOptions
  private readonly http: HttpClient
  private held: Credentials | null = null
  private expiresAt = 0
  private renewAt = 0
  private renewal: Promise<Credentials> | null = null

  constructor(options: StoreOptions, http: HttpClient) {
    this.options = options
    this.http = http
  }

  /** From the middle of their life they are renewed in the background, so an issuer may have outages. */
  async credentials(): Promise<Credentials> {
    if (this.held === null || Date.now() >= this.expiresAt - MARGIN_MS) return this.renew()
    if (Date.now() >= this.renewAt) this.renew().catch(() => {})
    return this.held
  }

  /** For credentials that the store has refused. */
  forget(): void {
    this.held = null
  }

  private renew(): Promise<Credentials> {
    this.renewAt = Date.now() + RENEW_PAUSE_MS
    this.renewal ??= this.obtain().finally(() => (this.renewal = null))
    return this.renewal
  }

  private async obtain(): Promise<Credentials> {
    const { auth, region } = this.options
    const issuer = auth === 'web-identity' ? sts : podAgent
    const request = issuer.request(region)
    const { origin } = request.url
    const { status, body } = await this.http.send(origin, request)
    const failure = `${origin} gives no credentials for ${auth}`
    if (status !== 200) {
      const code = errorCodeIn(String(body))
      const mayPass = isTransient(status) || code === 'Throttling' || code === 'IDPCommunicationError'
      throw new (mayPass ? TransientError : StoreError)(`${failure}: status ${status} (${code})`)
    }
    const [accessKey, secretKey, sessionToken, expiry] = issuer.fieldsIn(String(body))
    const expiresAt = Date.parse(typeof expiry === 'string' ? expiry : '')
    if (!isToken(accessKey) || !isToken(secretKey) || !isToken(sessionToken) || Number.isNaN(expiresAt))
      throw new StoreError(`${failure}: its answer has none`)
    this.expiresAt = expiresAt
    this.renewAt = (Date.now() + expiresAt) / 2
    this.held = { accessKey, secretKey, sessionToken }
    return this.held
  }
}
