/*
 * The type of a dashboard's file, put together from the types of @grafana/schema. That package leaves a
 * panel's options and custom field config open, and has their types apart, by the kind of panel.
 */
import type { Dataquery } from '@grafana/grafana-foundation-sdk/prometheus'
import type * as grafana from '@grafana/schema'
import type * as stat from '@grafana/schema/dist/esm/raw/composable/stat/panelcfg/x/StatPanelCfg_types.gen'
import type * as timeline from '@grafana/schema/dist/esm/raw/composable/statetimeline/panelcfg/x/StateTimelinePanelCfg_types.gen'
import type * as series from '@grafana/schema/dist/esm/raw/composable/timeseries/panelcfg/x/TimeSeriesPanelCfg_types.gen'

/** As JSON has it: an enum of strings becomes the union of its values. */
type Json<T> = T extends string ? `${T}` : T extends object ? { [Key in keyof T]: Json<T[Key]> } : T

/** `Base`, with the fields of `Own` added or in the place of its own. */
type With<Base, Own> = Omit<Base, keyof Own> & Own

/* What Grafana reads although @grafana/schema lacks it. There are no other exceptions. */

/** The package has no queries of Prometheus, so their fields come from Grafana's foundation SDK. */
type Query = With<Omit<Dataquery, '_implementsDataqueryVariant'>, grafana.DataQuery>

/** The query as text. Grafana takes it over in dashboard-scene/utils/variables.ts. */
interface OfQueryVariable {
  definition?: string
}

/**
 * The Prometheus data source reads these from the annotation itself (grafana-prometheus/src/annotations.ts).
 * Its earlier versions look for the expression here, and not in `target`.
 */
interface OfPrometheusAnnotation {
  expr?: string
  titleFormat?: string
  useValueForTime?: boolean
}

type Variable =
  | With<grafana.VariableModel, { type: 'query' } & OfQueryVariable>
  | With<grafana.VariableModel, { type: Exclude<grafana.VariableModel['type'], 'query'> }>

type PanelOf<Type, Options, Custom> = With<
  grafana.Panel,
  {
    type: Type
    options: Options
    fieldConfig?: With<
      grafana.FieldConfigSource,
      { defaults: With<grafana.FieldConfig, { custom?: Custom }> }
    >
    targets?: Query[]
  }
>

/** A kind of panel that is not listed here is refused. */
type Panel =
  | PanelOf<'stat', stat.Options, never>
  | PanelOf<'state-timeline', timeline.Options, timeline.FieldConfig>
  | PanelOf<'timeseries', series.Options, series.FieldConfig>

export type Dashboard = Json<
  With<
    grafana.Dashboard,
    {
      annotations?: { list?: With<grafana.AnnotationQuery<Query>, OfPrometheusAnnotation>[] }
      templating?: { list?: Variable[] }
      panels?: (Panel | With<grafana.RowPanel, { panels: Panel[] }>)[]
    }
  >
>
