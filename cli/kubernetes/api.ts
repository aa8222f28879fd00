/**
 * The only request that a pod sends to the Kubernetes API: set a label of a pod. (A merge patch; the chart's
 * Role allows no other verb, no other kind and no pods except the servers.)
 */

import { readFileSync } from 'node:fs'
import { type RequestOptions, request } from 'node:https'
import { join } from 'node:path'
import { trim } from '../../shared/bytes/ascii.ts'
import { required } from './pod.ts'

/** Returns null, or an error that begins with the status (`404 ...`) if there was one. */
type SetLabel = (pod: string, name: string, value: string) => Promise<string | null>

const ANSWER_WITHIN_MS = 3000
const SHOWN_MAX = 200

/** Reads token and certificate each time, because the kubelet renews them. */
export function podLabels(env: NodeJS.ProcessEnv, namespace: string): SetLabel {
  const directory = required(env, 'HOLDFAST_SERVICE_ACCOUNT')
  const host = required(env, 'KUBERNETES_SERVICE_HOST')
  const port = required(env, 'KUBERNETES_SERVICE_PORT')
  return async (pod, name, value) => {
    const path = `/api/v1/namespaces/${namespace}/pods/${pod}`
    const body = JSON.stringify({ metadata: { labels: { [name]: value } } })
    try {
      const token = trim(readFileSync(join(directory, 'token'), 'utf8'))
      const headers = {
        authorization: `Bearer ${token}`,
        'content-type': 'application/merge-patch+json',
        'content-length': Buffer.byteLength(body),
        accept: 'application/json',
      }
      const ca = readFileSync(join(directory, 'ca.crt'))
      return await send({ host, port, path, method: 'PATCH', headers, ca }, body)
    } catch (error) {
      return (error as Error).message
    }
  }
}

function send(options: RequestOptions, body: string): Promise<string | null> {
  const signal = AbortSignal.timeout(ANSWER_WITHIN_MS)
  return new Promise((resolve, reject) => {
    const sent = request({ ...options, signal }, response => {
      let text = ''
      response.setEncoding('utf8')
      response.on('data', chunk => {
        if (text.length < SHOWN_MAX) text += chunk
      })
      response.on('error', reject)
      response.on('end', () => {
        const { statusCode = 0 } = response
        resolve(statusCode >= 200 && statusCode < 300 ? null : `${statusCode} ${text.slice(0, SHOWN_MAX)}`)
      })
    })
    sent.on('error', reject)
    sent.end(body)
  })
}
