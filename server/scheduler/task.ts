/**
 * Procedures that wait, such as the start and the shutdown, as generators: they read like sequential code,
 * but each is a state machine that runs synchronously within the event it waited for. So a simulation decides
 * the order of everything, and a procedure whose event never comes is simply garbage.
 */

/** Arranges for `resume` to be called, now or later. Only the first call counts. */
type Suspension = (resume: (value: unknown) => void) => void

/** A procedure with a result of type `T`; another one calls it with `yield*`. */
export type Task<T = void> = Generator<Suspension, T, unknown>

/** Suspends the procedure until the callback that `begin` gets is called; returns that call's argument. */
export function* waitFor<T = void>(begin: (resume: (value: T) => void) => void): Task<T> {
  return (yield begin) as T
}

/** Runs a procedure up to its first wait. What it throws reaches whoever has resumed it. */
export function runTask(task: Task, given?: unknown): void {
  for (let step = task.next(given); step.done !== true; step = task.next(given)) {
    let state = 'arranging' as 'arranging' | 'suspended' | 'resumed'
    step.value(value => {
      const was = state
      state = 'resumed'
      if (was === 'suspended') runTask(task, value)
      else if (was === 'arranging') given = value
    })
    if (state === 'resumed') continue
    state = 'suspended'
    return
  }
}
