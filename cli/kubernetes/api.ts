/** Requests to the Kubernetes API. The chart's Role allows only those that the pods need. */

import { readFileSync } from 'node:fs'
import { type RequestOptions, request } from 'node:https'
import { join } from 'node:path'
import { trim } from '../../shared/bytes/ascii.ts'
import { required } from './pod.ts'

/**
 * Resolves with the text of the reply. Rejects with an error that begins with the status (`404 ...`) if there
 * was one. `patch` is a merge patch.
 */
export type Api = (method: string, path: string, patch?: object) => Promise<string>

/** Returns null, or the text of an error. */
type SetLabel = (pod: string, name: string, value: string) => Promise<string | null>

const ANSWER_WITHIN_MS = 3000
const SHOWN_MAX = 200

/** Reads token and certificate each time, because the kubelet renews them. */
export function kubernetesApi(env: NodeJS.ProcessEnv): Api {
  const directory = required(env, 'HOLDFAST_SERVICE_ACCOUNT')
  const host = required(env, 'KUBERNETES_SERVICE_HOST')
  const port = required(env, 'KUBERNETES_SERVICE_PORT')
  return async (method, path, patch) => {
    const body = patch === undefined ? '' : JSON.stringify(patch)
    const token = trim(readFileSync(join(directory, 'token'), 'utf8'))
    const headers = {
      authorization: `Bearer ${token}`,
      ...(patch === undefined ? {} : { 'content-type': 'application/merge-patch+json' }),
      'content-length': Buffer.byteLength(body),
      accept: 'application/json',
    }
    const ca = readFileSync(join(directory, 'ca.crt'))
    return send({ host, port, path, method, headers, ca }, body)
  }
}

export function podLabels(env: NodeJS.ProcessEnv, namespace: string): SetLabel {
  const api = kubernetesApi(env)
  return (pod, name, value) =>
    api('PATCH', `/api/v1/namespaces/${namespace}/pods/${pod}`, {
      metadata: { labels: { [name]: value } },
    }).then(
      () => null,
      (error: Error) => error.message,
    )
}

function send(options: RequestOptions, body: string): Promise<string> {
  const signal = AbortSignal.timeout(ANSWER_WITHIN_MS)
  return new Promise((resolve, reject) => {
    const sent = request({ ...options, signal }, response => {
      let text = ''
      response.setEncoding('utf8')
      response.on('data', chunk => {
        text += chunk
      })
      response.on('error', reject)
      response.on('end', () => {
        const { statusCode = 0 } = response
        if (statusCode >= 200 && statusCode < 300) resolve(text)
        else reject(new Error(`${statusCode} ${text.slice(0, SHOWN_MAX)}`))
      })
    })
    sent.on('error', reject)
    sent.end(body)
  })
}
