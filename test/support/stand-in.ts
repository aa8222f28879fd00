/** Sends the calls of an object's methods to a model, as far as the model has methods of those names. */
export function standIn(real: object, model: object): void {
  for (const name of Object.getOwnPropertyNames(Object.getPrototypeOf(real))) {
    const method = Reflect.get(model, name)
    if (name !== 'constructor' && typeof method === 'function') Reflect.set(real, name, method.bind(model))
  }
}
