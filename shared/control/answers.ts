/** JSON schemas of what the API answers, written short. */

export const text = { type: 'string' }
export const integer = { type: 'integer' }
export const number = { type: 'number' }
export const flag = { type: 'boolean' }
export const time = { type: 'string', format: 'date-time' }
/** An object whose fields depend on its kind. */
export const object = { type: 'object', additionalProperties: true }

export const list = (items: object) => ({ type: 'array', items })
export const byName = (values: object) => ({ type: 'object', additionalProperties: values })

/** An object that has all of the first, and may have the second. */
export const shape = (properties: Record<string, object>, optional: Record<string, object> = {}) => ({
  type: 'object',
  required: Object.keys(properties),
  properties: { ...properties, ...optional },
})

export const orNull = (schema: { type: string }) => ({ ...schema, type: [schema.type, 'null'] })
