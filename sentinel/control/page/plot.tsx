/** The plots over time, with a line for each server in its own colour, or in that of its shard. */
import { useEffect, useRef } from 'preact/hooks'
import uPlot from 'uplot'
import type { Series } from '../../../shared/health/series.ts'
import { duration, percent, size } from '../../../shared/health/words.ts'
import type { Told } from './event-words.ts'
import { aligned, type Plotted, type Points, pointsOf } from './history.ts'
import { short, timeOfDay } from './numbers.ts'

const HEIGHT = 168
const WINDOW_S = [60, 120, 300, 900]
/** Round steps for an axis of bytes. */
const POWERS_OF_TWO = Array.from({ length: 50 }, (_, n) => 2 ** n)

interface Lines {
  addresses: readonly string[]
  /** The number of each one's colour. */
  colours: readonly number[]
}

type Shown = Lines & { plotted: Plotted; events: readonly Told[] }

function plotOf(kind: keyof Series, { plotted, events, ...lines }: Shown) {
  const switches = events.filter(({ switched }) => switched).map(({ at }) => at.getTime() / 1000)
  return { ...lines, switches, points: pointsOf(plotted, kind) }
}

/** @param primaries only their limits count: a replica takes whatever its primary has */
export function MemoryAndLatency({ primaries, ...shown }: Shown & { primaries: readonly string[] }) {
  const [fullest] = primaries
    .flatMap(address => shown.plotted.series[address]?.memory.slice(-1) ?? [])
    .sort((a, b) => (b[2] && b[1] / b[2]) - (a[2] && a[1] / a[2]))
  const [, used = 0, limit = 0] = fullest ?? []
  const whose = primaries.length > 1 ? ' on the fullest shard' : ''
  const use = limit > 0 ? `${percent(used / limit)} of ${size(limit)}${whose}` : 'maxmemory is not set'
  return (
    <div class="plots">
      <Plot
        {...plotOf('memory', shown)}
        title="Memory"
        unit={fullest ? use : ''}
        format={size}
        limit={limit}
      />
      <Plot
        {...plotOf('latency', shown)}
        title="Latency"
        unit="in the server, with slow commands and quorum waits"
        format={duration}
      />
    </div>
  )
}

export function ThroughputAndLag(shown: Shown) {
  return (
    <div class="plots">
      <Plot {...plotOf('load', shown)} title="Throughput" unit="commands a second" format={short} />
      <Plot
        {...plotOf('lag', shown)}
        title="Replication lag"
        unit="written, but not confirmed yet"
        format={size}
      />
    </div>
  )
}

interface Given extends Lines {
  title: string
  unit: string
  points: Points
  /** Drawn as a line, unless it is 0. */
  limit?: number
  /** Unix seconds at which the primary changed. */
  switches: readonly number[]
  format: (value: number) => string
}

function Plot({ title, unit, points, addresses, colours, switches, format, limit = 0 }: Given) {
  const place = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot | null>(null)
  const marks = useRef(switches)
  marks.current = switches
  const data = aligned(points, addresses)
  const latest = useRef(data)
  latest.current = data
  const names = [addresses, colours, limit].join()

  useEffect(() => {
    const box = place.current!
    const scheme = matchMedia('(prefers-color-scheme: dark)')
    const draw = (): void => {
      plot.current?.destroy()
      plot.current = new uPlot(
        options(box, { addresses, colours }, marks, format, limit),
        latest.current,
        box,
      )
    }
    draw()
    const watch = new ResizeObserver(() => plot.current?.setSize({ width: box.clientWidth, height: HEIGHT }))
    watch.observe(box)
    scheme.addEventListener('change', draw)
    return () => {
      watch.disconnect()
      scheme.removeEventListener('change', draw)
      plot.current?.destroy()
    }
  }, [names])
  useEffect(() => plot.current?.setData(data))

  return (
    <section class="panel plot">
      <h2>
        {title} <small>{data[0].length === 0 ? 'the servers have given no figures for it' : unit}</small>
      </h2>
      <div
        ref={place}
        style={{ opacity: data[0].length === 0 ? 0 : 1 }}
        role="img"
        aria-label={describe(title, points, addresses, format)}
      />
    </section>
  )
}

/** The description for screen readers. */
function describe(title: string, points: Points, addresses: readonly string[], format: Given['format']) {
  const last = addresses.flatMap(address => {
    const value = points.get(address)?.at(-1)?.[1]
    return value === undefined ? [] : [`${address} ${format(value)}`]
  })
  return `${title}, now: ${last.join(', ') || 'no data yet'}`
}

function options(
  box: HTMLElement,
  { addresses, colours }: Lines,
  marks: { current: readonly number[] },
  format: Given['format'],
  limit: number,
): uPlot.Options {
  // A canvas supports neither variables nor light-dark(), so the browser computes the colour.
  const style = getComputedStyle(box)
  const colour = (name: string): string => {
    box.style.color = `var(${name})`
    return style.color
  }
  const axis = {
    stroke: colour('--quiet'),
    grid: { stroke: colour('--line'), width: 1 },
    ticks: { show: false },
    font: `11px ${style.fontFamily}`,
  }
  return {
    width: box.clientWidth,
    height: HEIGHT,
    // The last time's text is centred below the right edge.
    padding: [10, 26, 0, 0],
    legend: { show: false },
    cursor: { y: false, points: { size: 7 }, drag: { x: false, y: false } },
    scales: {
      x: {
        range: (_, from, to) => [to - (WINDOW_S.find(span => to - from <= span) ?? WINDOW_S.at(-1)!), to],
      },
      y: { range: (_, __, to) => [0, Math.max(4, Math.max(limit, to || 0) * 1.2)] },
    },
    axes: [
      { ...axis, size: 24, space: 70, grid: { show: false }, values: (_, splits) => splits.map(clock) },
      {
        ...axis,
        size: 74,
        space: 26,
        ...(format === size && { incrs: POWERS_OF_TWO }),
        values: (_, splits) => splits.map(format),
      },
    ],
    series: [
      {},
      ...addresses.map((address, at) => ({
        label: address,
        stroke: colour(`--server-${colours[at]! % 6}`),
        width: 2,
        points: { show: false },
      })),
    ],
    hooks: {
      drawClear: [plot => markSwitches(plot, marks.current, colour('--accent'))],
      draw: limit > 0 ? [plot => markLimit(plot, limit, colour('--bad'), style.fontFamily)] : [],
    },
  }
}

function clock(seconds: number): string {
  return timeOfDay(new Date(seconds * 1000))
}

function markLimit(plot: uPlot, limit: number, colour: string, font: string): void {
  const { ctx, bbox } = plot
  const y = Math.round(plot.valToPos(limit, 'y', true))
  ctx.save()
  ctx.fillStyle = colour
  ctx.fillRect(bbox.left, y, bbox.width, devicePixelRatio)
  ctx.font = `${11 * devicePixelRatio}px ${font}`
  ctx.textAlign = 'left'
  ctx.textBaseline = 'bottom'
  ctx.fillText('maxmemory', bbox.left + 4, y - 2)
  ctx.restore()
}

function markSwitches(plot: uPlot, switches: readonly number[], colour: string): void {
  const { ctx, bbox } = plot
  ctx.save()
  ctx.strokeStyle = colour
  ctx.lineWidth = devicePixelRatio
  ctx.setLineDash([4 * devicePixelRatio, 3 * devicePixelRatio])
  for (const at of switches) {
    const x = plot.valToPos(at, 'x', true)
    if (x < bbox.left || x > bbox.left + bbox.width) continue
    ctx.beginPath()
    ctx.moveTo(x, bbox.top)
    ctx.lineTo(x, bbox.top + bbox.height)
    ctx.stroke()
  }
  ctx.restore()
}
