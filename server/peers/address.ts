/** Where another server listens. */

export interface Address {
  readonly host: string
  readonly port: number
}

export function nameOf({ host, port }: Address): string {
  return `${host}:${port}`
}
