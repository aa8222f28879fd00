/** The sentinel's metrics that are not INFO fields: the number, outcome and duration of failovers. */
import { Counter, Gauge, Histogram, Registry } from 'prom-client'
import { collectProcess } from '../../shared/control/process-metrics.ts'

const FAILOVER_BUCKETS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2, 5, 10, 30, 60, 180]
const OUTCOMES = ['done', 'aborted', 'timeout'] as const

/** Called by the sentinel's shell as it performs actions. */
interface SentinelObserve {
  /** A state of a failover (wait_start, select_slave, ...) has ended after this many seconds. */
  failoverPhase(phase: string, seconds: number): void
  failoverEnded(masterName: string, outcome: (typeof OUTCOMES)[number]): void
  /** The master has another primary; the old one had not responded to PING for `silence` seconds. */
  switched(masterName: string, silence: number): void
  handedOver(masterName: string): void
}

export interface SentinelMetrics {
  registry: Registry
  observe: SentinelObserve
  /** Stops the samplers. */
  close: () => void
}

/** `masters` returns the names of the monitored masters; called at each scrape. */
export function createSentinelMetrics(masters: () => Iterable<string>): SentinelMetrics {
  const registry = new Registry()
  const phases = new Histogram({
    name: 'holdfast_failover_phase_seconds',
    help: 'Time a failover spent in each state, seconds.',
    labelNames: ['phase'],
    buckets: FAILOVER_BUCKETS,
    registers: [registry],
  })
  const failovers = new Counter({
    name: 'holdfast_failovers_total',
    help: 'Failovers this sentinel led, by how they ended.',
    labelNames: ['master_name', 'outcome'],
    registers: [registry],
    // increase() would miss the first failover if its counter appeared only then: so masters that were added
    // since the last scrape start at 0.
    collect() {
      for (const name of masters()) {
        for (const outcome of OUTCOMES) this.inc({ master_name: name, outcome }, 0)
      }
    },
  })
  const handovers = new Counter({
    name: 'holdfast_sentinel_handovers_total',
    help: 'Planned handovers this sentinel led: failovers that were asked for while the primary was up.',
    labelNames: ['master_name'],
    registers: [registry],
    collect() {
      for (const name of masters()) this.inc({ master_name: name }, 0)
    },
  })
  const observe: SentinelObserve = {
    failoverPhase: (phase, seconds) => phases.observe({ phase }, seconds),
    failoverEnded: (masterName, outcome) => failovers.inc({ master_name: masterName, outcome }),
    switched: observeSwitches(registry, masters),
    handedOver: masterName => handovers.inc({ master_name: masterName }),
  }
  return { registry, observe, close: collectProcess(registry) }
}

/** Every sentinel sees a switch, whichever led the failover; before the first one there is no value. */
function observeSwitches(registry: Registry, masters: () => Iterable<string>): SentinelObserve['switched'] {
  const labelNames = ['master_name']
  const registers = [registry]
  const switches = new Counter({
    name: 'holdfast_sentinel_switches_total',
    help: 'Times this sentinel saw the master get another primary.',
    labelNames,
    registers,
    collect() {
      for (const name of masters()) this.inc({ master_name: name }, 0)
    },
  })
  const at = new Gauge({
    name: 'holdfast_sentinel_last_switch_timestamp_seconds',
    help: 'Unix time at which this sentinel last saw the master get another primary, seconds.',
    labelNames,
    registers,
  })
  const silent = new Gauge({
    name: 'holdfast_sentinel_last_switch_silence_seconds',
    help: 'How long the old primary had not answered PING at the last switch, seconds.',
    labelNames,
    registers,
  })
  return (masterName, silence) => {
    const master_name = masterName
    switches.inc({ master_name })
    at.set({ master_name }, Date.now() / 1000)
    silent.set({ master_name }, silence)
  }
}
