/** What the first JSON command loads. Search imports `path.ts` too, so that cannot be a part's entry. */
export { parsePath } from './path.ts'
