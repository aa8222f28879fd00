/*
 * The three kinds of panels in the dashboards, each with a unit and a description, built with Grafana's
 * foundation SDK.
 */
import type { Builder } from '@grafana/grafana-foundation-sdk/cog'
import {
  BigValueColorMode,
  BigValueGraphMode,
  BigValueTextMode,
  LegendDisplayMode,
  LegendPlacement,
  ReduceDataOptionsBuilder,
  SortOrder,
  StackingConfigBuilder,
  StackingMode,
  TooltipDisplayMode,
  VisibilityMode,
  VizLegendOptionsBuilder,
  VizTooltipOptionsBuilder,
} from '@grafana/grafana-foundation-sdk/common'
import {
  type Panel,
  ThresholdsConfigBuilder,
  ThresholdsMode,
  type ValueMapping,
} from '@grafana/grafana-foundation-sdk/dashboard'
import { DataqueryBuilder } from '@grafana/grafana-foundation-sdk/prometheus'
import { PanelBuilder as StatBuilder } from '@grafana/grafana-foundation-sdk/stat'
import { PanelBuilder as TimelineBuilder } from '@grafana/grafana-foundation-sdk/statetimeline'
import { PanelBuilder as SeriesBuilder } from '@grafana/grafana-foundation-sdk/timeseries'

/** The variable that selects the Prometheus. */
export const datasource = { type: 'prometheus', uid: '$datasource' }

/** An expression and the legend of its series. */
export type Query = [expr: string, legend: string]

export interface PanelText {
  title: string
  /** What it shows, and how to interpret it. */
  description: string
  /** Grafana's name of the unit: s, bytes, ops, percentunit ... */
  unit: string
  queries: Query[]
  /** Width in columns, out of 24. */
  width?: number
  max?: number
  decimals?: number
}

/** The lowest value for each colour; the first colour is for all lower values. */
export type Steps = [first: string, ...rest: [from: number, color: string][]]

const seriesHeight = 8
const statHeight = 4

function thresholds([first, ...rest]: Steps): ThresholdsConfigBuilder {
  const steps = [{ value: null, color: first }, ...rest.map(([value, color]) => ({ value, color }))]
  return new ThresholdsConfigBuilder().mode(ThresholdsMode.Absolute).steps(steps)
}

/** Text and colour for values that represent a state. */
export function words(texts: Record<number, [text: string, color: string]>): ValueMapping[] {
  const options = Object.entries(texts).map(([value, [text, color]]) => [value, { text, color }])
  return [{ type: 'value', options: Object.fromEntries(options) } as ValueMapping]
}

/** Releases of one name have the same jobs and instances in each namespace. */
export function withDeployment(legend: string): string {
  return `{{namespace}} ${/{{(job|instance)}}/.test(legend) ? '' : '{{job}} '}${legend}`
}

function targets(queries: Query[], instant: boolean): Builder<object>[] {
  return queries.map(([expr, legend], at) => {
    const query = new DataqueryBuilder()
      .refId(String.fromCharCode(65 + at))
      .datasource(datasource)
      .expr(expr)
      .legendFormat(withDeployment(legend))
    return instant ? query.instant() : query.range()
  })
}

type AnyBuilder = StatBuilder | SeriesBuilder | TimelineBuilder

/** The properties that all kinds have; the builders share these methods but no type that has them. */
function described<B extends AnyBuilder>(builder: B, text: PanelText, height: number, instant: boolean): B {
  const { title, description, unit, queries, width = 8, max, decimals } = text
  const panel = builder as SeriesBuilder
  panel.title(title).description(description).unit(unit).datasource(datasource).span(width).height(height)
  panel.targets(targets(queries, instant) as Parameters<SeriesBuilder['targets']>[0])
  if (max !== undefined) panel.max(max)
  if (decimals !== undefined) panel.decimals(decimals)
  return builder
}

/** One number, or one per deployment. */
export function stat(
  text: PanelText & { steps?: Steps; words?: ValueMapping[]; none?: string; name?: boolean },
): Builder<Panel> {
  const { steps = ['green'], words: mappings = [], none = 'none', name = false } = text
  return described(new StatBuilder(), { width: 3, ...text }, statHeight, true)
    .thresholds(thresholds(steps))
    .mappings(mappings)
    .noValue(none)
    .colorMode(BigValueColorMode.Value)
    .graphMode(BigValueGraphMode.None)
    .textMode(name ? BigValueTextMode.ValueAndName : BigValueTextMode.Auto)
    .reduceOptions(new ReduceDataOptionsBuilder().calcs(['lastNotNull']).fields('').values(false))
}

/** Lines over time, with their last and highest value in the legend. */
export function series(text: PanelText & { stacked?: boolean; min?: number }): Builder<Panel> {
  const { stacked = false, min = 0 } = text
  const legend = new VizLegendOptionsBuilder()
    .displayMode(LegendDisplayMode.Table)
    .placement(LegendPlacement.Bottom)
    .showLegend(true)
    .calcs(['lastNotNull', 'max'])
  const panel = described(new SeriesBuilder(), text, seriesHeight, false)
    .min(min)
    .lineWidth(1)
    .fillOpacity(stacked ? 30 : 8)
    .showPoints(VisibilityMode.Auto)
    .legend(legend)
    .tooltip(new VizTooltipOptionsBuilder().mode(TooltipDisplayMode.Multi).sort(SortOrder.Descending))
  return stacked ? panel.stacking(new StackingConfigBuilder().mode(StackingMode.Normal)) : panel
}

/** A bar per series, coloured by the state that its value represents. */
export function timeline(text: PanelText & { words: ValueMapping[] }): Builder<Panel> {
  return described(new TimelineBuilder(), { width: 24, ...text }, seriesHeight - 1, false)
    .mappings(text.words)
    .thresholds(thresholds(['text']))
    .showValue(VisibilityMode.Never)
    .mergeValues(true)
    .rowHeight(0.8)
    .fillOpacity(80)
    .legend(new VizLegendOptionsBuilder().displayMode(LegendDisplayMode.List).showLegend(true))
}
