/** The program of the thread that `threaded-store.ts` starts. */
import { parentPort, workerData } from 'node:worker_threads'
import { StoreError, type Verb } from '../../backup/store.ts'
import { release } from './envelope.ts'
import { type Failure, openStore } from './open-store.ts'

export interface StoreRequest {
  readonly id: number
  readonly verb: Verb
  readonly name: string
  readonly bytes: Uint8Array | null
}

export type StoreAnswer = { readonly id: number } & (
  | { readonly result: unknown }
  | { readonly failure: string; readonly isUnreadable: boolean }
)

/** A hiccup is not worth a report. Whatever lasts longer is the archiver's to show, and to repeat. */
const HICCUP_MS = 250

function isHiccup({ verb, error, failingMs }: Failure): boolean {
  return failingMs < HICCUP_MS && !(verb === 'put' && error.kind === 'silent')
}

const store = openStore(workerData.options, workerData.keys, isHiccup)

async function answer({ id, verb, name, bytes }: StoreRequest): Promise<StoreAnswer> {
  try {
    return { id, result: (await store[verb](name, bytes!)) ?? null }
  } catch (error) {
    return {
      id,
      failure: (error as Error).message,
      isUnreadable: error instanceof StoreError && error.isUnreadable,
    }
  } finally {
    if (bytes !== null) release(bytes)
  }
}

parentPort!.on('message', async request => {
  const reply = await answer(request)
  parentPort!.postMessage(reply)
  if ('result' in reply && reply.result instanceof Uint8Array) release(reply.result)
})
parentPort!.postMessage('ready')
