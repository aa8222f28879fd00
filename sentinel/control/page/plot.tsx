/** The plots over time, with a line for each server in its own colour, or in that of its shard. */
import { useEffect, useRef } from 'preact/hooks'
import uPlot from 'uplot'
import type { Told } from './event-words.ts'
import { aligned, type Plotted } from './history.ts'
import { bytes, short, timeOfDay } from './numbers.ts'

const HEIGHT = 168
const WINDOW_S = [60, 120, 300, 900]

interface Lines {
  addresses: readonly string[]
  /** The number of each one's colour. */
  colours: readonly number[]
}

export function Plots({ plotted, events, ...lines }: Lines & { plotted: Plotted; events: readonly Told[] }) {
  const switches = events.filter(({ switched }) => switched).map(({ at }) => at.getTime() / 1000)
  const common = { ...lines, switches }
  return (
    <div class="plots">
      <Plot {...common} title="Throughput" unit="commands a second" points={plotted.load} format={short} />
      <Plot
        {...common}
        title="Replication lag"
        unit="written, but not confirmed yet"
        points={plotted.lag}
        format={bytes}
      />
    </div>
  )
}

interface Given extends Lines {
  title: string
  unit: string
  points: Plotted['load']
  /** Unix seconds at which the primary changed. */
  switches: readonly number[]
  format: (value: number) => string
}

function Plot({ title, unit, points, addresses, colours, switches, format }: Given) {
  const place = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot | null>(null)
  const marks = useRef(switches)
  marks.current = switches
  const data = aligned(points, addresses)
  const latest = useRef(data)
  latest.current = data
  const names = [addresses, colours].join()

  useEffect(() => {
    const box = place.current!
    const scheme = matchMedia('(prefers-color-scheme: dark)')
    const draw = (): void => {
      plot.current?.destroy()
      plot.current = new uPlot(options(box, { addresses, colours }, marks, format), latest.current, box)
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
        {title} <small>{unit}</small>
      </h2>
      <div ref={place} role="img" aria-label={describe(title, points, addresses, format)} />
    </section>
  )
}

/** The description for screen readers. */
function describe(
  title: string,
  points: Plotted['load'],
  addresses: readonly string[],
  format: Given['format'],
) {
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
      y: { range: (_, __, to) => [0, Math.max(4, (to || 0) * 1.15)] },
    },
    axes: [
      { ...axis, size: 24, space: 70, grid: { show: false }, values: (_, splits) => splits.map(clock) },
      { ...axis, size: 58, space: 34, values: (_, splits) => splits.map(format) },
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
    hooks: { drawClear: [plot => markSwitches(plot, marks.current, colour('--accent'))] },
  }
}

function clock(seconds: number): string {
  return timeOfDay(new Date(seconds * 1000))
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
