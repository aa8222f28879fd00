/*
 * A thread that confines itself as a snapshot's worker does, and is told which share of its time it waits for
 * a processor. Reports how many processors it has before and after one period.
 */
import { parentPort, workerData } from 'node:worker_threads'
import { Confinement } from '../../server/io/threads/affinity.ts'
import { getAffinity } from '../../shared/io/libc.ts'

let now = 0
const confinement = new Confinement({ nowMs: () => now, waitedMs: () => now * workerData })
const before = getAffinity(0).length
now += 1000
confinement.check()
const after = getAffinity(0).length
confinement.end()
parentPort!.postMessage([before, after])
