/** Numbers and arguments in sentences for operators. */

/** `1 key`, `2,000 keys`. */
export function count(n: number, one: string, many = `${one}s`): string {
  return `${n.toLocaleString('en-US')} ${n === 1 ? one : many}`
}

/** `12 B`, `1.5 MiB`. */
export function size(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10))
  return power === 0 ? `${bytes} B` : `${(bytes / 1024 ** power).toFixed(1)} ${'KMGT'[power - 1]}iB`
}

export function roughly(seconds: number): string {
  if (seconds < 120) return `${seconds} s`
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`
  return seconds < 172_800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86_400)} days`
}

/** `0.4 µs`, `12 ms`, `5.0 s`. */
export function duration(usec: number): string {
  const [n, unit] = usec < 1000 ? [usec, 'µs'] : usec < 1e6 ? [usec / 1000, 'ms'] : [usec / 1e6, 's']
  return usec === 0 ? '0 ms' : `${n.toFixed(n < 10 ? 1 : 0)} ${unit}`
}

export function percent(share: number): string {
  return `${Math.round(100 * share)} %`
}

const EXCERPT_MAX = 100

export function excerpt(text: string): string {
  return text.length > EXCERPT_MAX ? `${text.slice(0, EXCERPT_MAX)}...` : text
}

export function shellWord(word: string): string {
  return /^[\w./+:,@=-][\w./~+:,@=-]*$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`
}
