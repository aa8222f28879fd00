/*
 * A replica is killed, or loses its power, before each of the disk operations that make a full sync its
 * append only file. The primary takes writes all the time.
 */
import { describe, expect, test } from 'vitest'
import { withRepeats } from '../../support/suite.ts'
import { stringAt } from '../checkers/data.ts'
import { Scene } from '../cluster-quorum/scene.ts'
import { Trio } from '../quorum/trio.ts'
import { VirtualClient } from '../world/client.ts'
import { isBack, resync, straysOf, walksOf } from './helpers.ts'

const LINES = ['save ""', 'rdbcompression no', 'appendfsync always']
const trio = (line, count) => () => new Trio([...LINES, line].join('\n'), count)
/** More than one write of the file. */
const BALLAST = 300_000

/** Kills the server before its operation number `step`, from 0. Returns a function that calls this off. */
function killAt(server, step) {
  const { disk } = server
  const stops = disk.stops.bind(disk)
  let seen = 0
  disk.stops = kind => {
    if (seen++ === step) server.kill()
    return stops(kind)
  }
  return () => delete disk.stops
}

describe.each([
  ['without quorum writes', trio('quorum-writes no', 2)],
  ['that flushes first', trio('repl-diskless-load flush-before-load', 2)],
  ['with quorum writes', trio('quorum-writes fsync', 3)],
  ['in a cluster', () => new Scene(1, [...LINES, 'quorum-writes receipt'])],
])('a replica %s', (_, deploy) => {
  withRepeats(
    test,
    ['losePower'],
    ['kill'],
  )('starts with data of the offset that it reports: %s', crash => {
    const { world, servers } = deploy()
    const [primary, replica] = servers
    const client = new VirtualClient(world, primary.host)
    const offsetOf = ({ node }) => node.server.replicationLog.end
    const countOf = ({ node }) => Number(stringAt(node, 'n'))
    /** The offset after each INCR. */
    const ends = []
    const count = () => {
      client.send('INCR n')
      while (countOf(primary) === ends.length) world.run(0.05)
      ends.push(offsetOf(primary))
    }
    client.ask(`SETRANGE ballast ${BALLAST - 1} x`)
    const outcomes = new Set()
    for (let step = 0, hasEnded = false; !hasEnded; step++) {
      const { confirmation, logger } = replica.node.server
      count()
      world.runUntil(() => isBack(replica) && confirmation.synced >= ends.at(-1))
      const [before, walks] = [ends.length, walksOf(replica)]
      let confirmed = confirmation.synced
      logger.avoidsDisk = true
      resync(replica)
      const spare = killAt(replica, step)
      while (replica.isRunning && !isBack(replica)) {
        count()
        world.run(4)
        confirmed = Math.max(confirmed, confirmation.synced)
      }
      spare()
      hasEnded = replica.isRunning
      expect(walksOf(replica), `step ${step}`).toBe(walks)
      replica[crash]()

      let found = null
      replica.onReady = () => {
        const ballast = stringAt(replica.node, 'ballast')?.length
        found = { offset: offsetOf(replica), count: countOf(replica), ballast }
      }
      replica.boot()
      world.runUntil(() => isBack(replica) && countOf(replica) === ends.length)
      const expected = { count: ends.filter(end => end <= found.offset).length, ballast: BALLAST }
      expect(found, `step ${step}`).toMatchObject(expected)
      expect(found.offset, `step ${step}`).toBeGreaterThanOrEqual(confirmed)
      outcomes.add(found.count > before ? 'new' : 'old')
      world.run(10)
      expect(straysOf(replica), `step ${step}`).toEqual([])
    }
    expect([...outcomes]).toEqual(['old', 'new'])
  })
})
