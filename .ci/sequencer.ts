/*
 * The longest file first, so that no run ends with one core idle. The files of a project stay together,
 * because they share their worker's modules.
 */
import { relative } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { recordedCosts } from './costs.ts'

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const costs = Map.groupBy(recordedCosts(), ({ file }) => file)
    const secondsOf = ({ moduleId, project }: TestSpecification): number => {
      const own = costs.get(`${relative(this.ctx.config.root, moduleId)} [${project.name}]`) ?? []
      return Math.max(0, ...own.map(({ seconds }) => seconds))
    }
    const sorted = files.toSorted((a, b) => secondsOf(b) - secondsOf(a))
    return [...Map.groupBy(sorted, ({ project }) => project).values()].flat()
  }
}
