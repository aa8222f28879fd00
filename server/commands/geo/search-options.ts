/**
 * The arguments of GEOSEARCH and of the older GEORADIUS family, parsed in Redis's order, so that the same
 * error is reported.
 */
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { Position } from '../../values/geo/position.ts'
import type { SearchKind } from '../../values/geo/search-kind.ts'
import { Box, Circle, Polygon, type Shape } from '../../values/geo/shape.ts'
import { readLong } from '../long-argument.ts'
import { readNumber, readPosition } from './coordinates.ts'
import { readUnit } from './units.ts'

export interface Search {
  /** The area; null when the key does not exist, so that nothing can be found. */
  shape: Shape | null
  /** Metres per unit. */
  metres: number
  withDistance: boolean
  withHash: boolean
  withPosition: boolean
  /** The most members of the result; 0 for all. */
  count: number
  /** ANY: any members in the area will do, not the nearest. */
  any: boolean
  order: 'none' | 'nearest' | 'farthest'
  /** Argument with the key to store under, 0 for none; whether to store distances as scores. */
  storeAt: number
  storeDistance: boolean
}

const position = new Position()

/**
 * Parses the request; null after an error reply. `found`: the sorted set exists and is open in
 * `ctx.values.zsets`.
 */
export function readSearch(ctx: ServerContext, args: Args, kind: SearchKind, found: boolean): Search | null {
  const reader = new SearchReader(ctx, args, kind, found)
  return reader.read()
}

class SearchReader {
  private readonly ctx: ServerContext
  private readonly args: Args
  private readonly kind: SearchKind
  private readonly found: boolean
  private readonly search: Search
  private hasMiddle: 'no' | 'member' | 'position' = 'no'
  private by: 'nothing' | 'radius' | 'box' | 'polygon' = 'nothing'
  /** In metres: a radius, or a width and a height. */
  private width = 0
  private height = 0
  private polygon: Polygon | null = null

  constructor(ctx: ServerContext, args: Args, kind: SearchKind, found: boolean) {
    this.ctx = ctx
    this.args = args
    this.kind = kind
    this.found = found
    this.search = {
      shape: null,
      metres: 1,
      withDistance: false,
      withHash: false,
      withPosition: false,
      count: 0,
      any: false,
      order: 'none',
      storeAt: kind.store === 'always' ? 1 : 0,
      storeDistance: false,
    }
  }

  read(): Search | null {
    let i = this.readFixed()
    while (i > 0 && i < this.args.argc) i = this.readOption(i)
    if (i < 0 || !this.isWhole()) return null
    this.search.shape = this.found ? this.shape() : null
    return this.search
  }

  /** Parses what precedes the options; returns the argument of the first option, -1 after an error reply. */
  private readFixed(): number {
    const { ctx, args, kind } = this
    if (kind.from === 'options') return kind.source + 1
    const at = kind.from === 'position' ? 4 : 3
    if (kind.from === 'position' ? !readPosition(ctx, args, 2, position) : !this.findMember(2)) return -1
    this.hasMiddle = kind.from
    this.by = 'radius'
    // As in Redis, the arguments are not parsed if the key of the member does not exist.
    if (kind.from === 'member' && !this.found) return at + 2
    return this.readRadius(at) ? at + 2 : -1
  }

  /** Parses the option at argument i; returns the argument of the next one, -1 after an error reply. */
  private readOption(i: number): number {
    const { args, search } = this
    const left = args.argc - i - 1
    if (args.is(i, 'WITHDIST')) search.withDistance = true
    else if (args.is(i, 'WITHHASH')) search.withHash = true
    else if (args.is(i, 'WITHCOORD')) search.withPosition = true
    else if (args.is(i, 'ANY')) search.any = true
    else if (args.is(i, 'ASC')) search.order = 'nearest'
    else if (args.is(i, 'DESC')) search.order = 'farthest'
    else if (args.is(i, 'COUNT') && left >= 1) return this.readCount(i + 1) ? i + 2 : -1
    else if (this.kind.from === 'options') return this.readSearchOption(i, left)
    else if (this.kind.store === 'option' && left >= 1 && this.isStore(i)) return i + 2
    else return this.refuse(errors.syntax)
    return i + 1
  }

  private isStore(i: number): boolean {
    const { args, search } = this
    const distances = args.is(i, 'STOREDIST')
    if (!distances && !args.is(i, 'STORE')) return false
    search.storeAt = i + 1
    search.storeDistance = distances
    return true
  }

  /** Parses the options that only GEOSEARCH and GEOSEARCHSTORE have. */
  private readSearchOption(i: number, left: number): number {
    const { ctx, args } = this
    // A polygon has its own centre.
    const mayHaveMiddle = this.by !== 'polygon'
    if (args.is(i, 'FROMMEMBER') && left >= 1 && mayHaveMiddle && this.hasMiddle !== 'position') {
      if (!this.findMember(i + 1)) return -1
      this.hasMiddle = 'member'
      return i + 2
    }
    if (args.is(i, 'FROMLONLAT') && left >= 2 && mayHaveMiddle && this.hasMiddle !== 'member') {
      if (!readPosition(ctx, args, i + 1, position)) return -1
      this.hasMiddle = 'position'
      return i + 3
    }
    if (args.is(i, 'BYRADIUS') && left >= 2 && (this.by === 'nothing' || this.by === 'radius')) {
      return this.readRadius(i + 1) ? i + 3 : -1
    }
    if (args.is(i, 'BYBOX') && left >= 3 && (this.by === 'nothing' || this.by === 'box')) {
      return this.readBox(i + 1) ? i + 4 : -1
    }
    if (args.is(i, 'BYPOLYGON') && left >= 2 && this.by === 'nothing' && this.hasMiddle === 'no') {
      return this.readPolygon(i + 1)
    }
    if (args.is(i, 'STOREDIST') && this.kind.store === 'always') {
      this.search.storeDistance = true
      return i + 1
    }
    return this.refuse(errors.syntax)
  }

  private readCount(i: number): boolean {
    const count = readLong(this.ctx, this.args, i)
    if (Number.isNaN(count)) return false
    if (count <= 0) return this.fail('ERR COUNT must be > 0')
    this.search.count = count
    return true
  }

  /**
   * Finds the position of the member at argument i, if the key exists; false when only the member is missing.
   */
  private findMember(i: number): boolean {
    const { ctx, args } = this
    if (!this.found) return true
    const { zsets } = ctx.values
    if (!zsets.find(args.buf, args.off[i]!, args.len[i]!)) {
      return this.fail('ERR could not decode requested zset member')
    }
    position.decode(zsets.score)
    return true
  }

  private readRadius(i: number): boolean {
    const { ctx, args } = this
    const radius = readNumber(ctx, args, i, 'ERR need numeric radius')
    if (Number.isNaN(radius)) return false
    if (radius < 0) return this.fail('ERR radius cannot be negative')
    this.by = 'radius'
    this.width = radius
    return this.readUnit(i + 1)
  }

  private readBox(i: number): boolean {
    const { ctx, args } = this
    const width = readNumber(ctx, args, i, 'ERR need numeric width')
    if (Number.isNaN(width)) return false
    const height = readNumber(ctx, args, i + 1, 'ERR need numeric height')
    if (Number.isNaN(height)) return false
    if (width < 0 || height < 0) return this.fail('ERR height or width cannot be negative')
    this.by = 'box'
    this.width = width
    this.height = height
    return this.readUnit(i + 2)
  }

  private readUnit(i: number): boolean {
    this.search.metres = readUnit(this.ctx, this.args, i)
    return !Number.isNaN(this.search.metres)
  }

  /** Parses the number of vertices and their longitudes and latitudes; distances are then in metres. */
  private readPolygon(i: number): number {
    const { ctx, args } = this
    const vertices = args.integer(i)
    if (Number.isNaN(vertices)) return this.refuse('ERR invalid number of vertices')
    if (vertices < 3 || vertices * 2 > args.argc - i - 1) {
      return this.refuse('ERR GEOSEARCH BYPOLYGON must have at least 3 vertices')
    }
    const longitudes: number[] = []
    const latitudes: number[] = []
    const vertex = new Position()
    for (let v = 0, at = i + 1; v < vertices; v++, at += 2) {
      if (!readPosition(ctx, args, at, vertex)) return -1
      longitudes.push(vertex.longitude)
      latitudes.push(vertex.latitude)
    }
    this.by = 'polygon'
    this.polygon = new Polygon(longitudes, latitudes)
    return i + 1 + vertices * 2
  }

  /** Whether all required options are there and none contradicts another. */
  private isWhole(): boolean {
    const { args, search, kind } = this
    if (search.storeAt > 0 && (search.withDistance || search.withHash || search.withPosition)) {
      const what = kind.store === 'always' ? 'GEOSEARCHSTORE' : 'STORE option in GEORADIUS'
      return this.fail(`ERR ${what} is not compatible with WITHDIST, WITHHASH and WITHCOORD options`)
    }
    if (this.by !== 'polygon' && this.hasMiddle === 'no') {
      return this.fail(`ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for ${args.text(0)}`)
    }
    if (this.by === 'nothing') {
      return this.fail(`ERR exactly one of BYRADIUS and BYBOX can be specified for ${args.text(0)}`)
    }
    if (search.any && search.count === 0) {
      return this.fail('ERR the ANY argument requires COUNT argument')
    }
    // COUNT without ANY wants the nearest members.
    if (search.count > 0 && search.order === 'none' && !search.any) search.order = 'nearest'
    return true
  }

  private shape(): Shape {
    const { longitude, latitude } = position
    const { metres } = this.search
    if (this.polygon !== null) return this.polygon
    if (this.by === 'radius') return new Circle(longitude, latitude, this.width * metres)
    return new Box(longitude, latitude, this.width * metres, this.height * metres)
  }

  /** Replies with an error and returns -1, for methods that return an argument. */
  private refuse(error: string): -1 {
    this.fail(error)
    return -1
  }

  /** Replies with an error and returns false, for methods that return a success. */
  private fail(error: string): false {
    this.ctx.reply.error(error)
    return false
  }
}
