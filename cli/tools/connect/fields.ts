/** The tools read replies as the verdict on a deployment does. */
export * from '../../../shared/health/fields.ts'
