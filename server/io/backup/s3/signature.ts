/** Amazon's Signature Version 4, for requests to S3. */
import { createHmac, hash } from 'node:crypto'
import type { Credentials } from '../secret-files.ts'
import type { HttpRequest } from './http-client.ts'

const ALGORITHM = 'AWS4-HMAC-SHA256'
const ESCAPES: Readonly<Record<string, string>> = {
  '!': '%21',
  "'": '%27',
  '(': '%28',
  ')': '%29',
  '*': '%2A',
}

function encode(text: string): string {
  return encodeURIComponent(text).replace(/[!'()*]/g, character => ESCAPES[character]!)
}

/** The path and query of a URL, in the one form that can be signed. */
export function canonicalTarget(path: string, query: Readonly<Record<string, string>>): string {
  const pairs = Object.keys(query)
    .sort()
    .map(name => `${name}=${encode(query[name]!)}`)
  return path.split('/').map(encode).join('/') + (pairs.length > 0 ? `?${pairs.join('&')}` : '')
}

/** The request has a canonical target, and headers with names in lower case, `host` among them. */
export function signed(request: HttpRequest, credentials: Credentials, region: string): HttpRequest {
  const { method, url, body = '' } = request
  const { accessKey, secretKey, sessionToken } = credentials
  const time = new Date().toISOString().replace(/[-:]|\.\d+/g, '')
  const digest = hash('sha256', body)
  const headers: Record<string, string> = {
    ...request.headers,
    'x-amz-date': time,
    'x-amz-content-sha256': digest,
    ...(sessionToken && { 'x-amz-security-token': sessionToken }),
  }
  const names = Object.keys(headers).sort()
  const lines = names.map(name => `${name}:${headers[name]}`)
  const canonical = [method, url.pathname, url.search.slice(1), ...lines, '', names.join(';'), digest]
  const scope = [time.slice(0, 8), region, 's3', 'aws4_request']
  const text = [ALGORITHM, time, scope.join('/'), hash('sha256', canonical.join('\n'))].join('\n')
  const signature = [...scope, text].reduce(
    (key, part) => createHmac('sha256', key).update(part).digest(),
    Buffer.from(`AWS4${secretKey}`),
  )
  headers.authorization =
    `${ALGORITHM} Credential=${accessKey}/${scope.join('/')}, ` +
    `SignedHeaders=${names.join(';')}, Signature=${signature.toString('hex')}`
  return { ...request, headers }
}
