/*
 * A reference into the arena is an int32, and negative from 16 GiB on (docs/memory.md). So it has no order and
 * no sign, and its unsigned form equals no reference. It counts granules, whose size only
 * `server/memory/reference.ts` knows, so nothing else computes with it. TypeScript allows all that for any
 * number, also a branded one, so this rule infers which numbers are references, whatever they are called:
 *
 * - what is passed to `segmentIndex`, `wordIndex` and the like, and whatever flows there;
 * - whatever one of these flows to.
 *
 * Values flow through assignments, arguments, results, properties and destructuring. They are not followed
 * through arrays, where references lie among other numbers.
 */
import { join, relative } from 'node:path'
import { type Identifier, SyntaxKind as Kind, type Node } from 'typescript/ast'
import * as is from 'typescript/ast/is'
import { API, type Checker, type Symbol as Named, SymbolFlags } from 'typescript/sync'
import type { Violation } from './source.ts'

const locating = /^(segment|byte|word|double|page|unit)Index$/
const computing = /^(<<|>>>|[-+&])=?$/
/** These know what the bits of a reference mean, or treat all bits alike. */
const mayCompute = /\/(reference|ref-set|value-owner)\.ts$/
const signedOperator = /^([<>]=?|(>>|[*/%])=?)$/
const choosing = /^(\|\||&&|\?\?)$/
const assigning = /^(\|\||&&|\?\?)?=$/
/** Names for a reference or another number: a word of memory, and the place of a member in any kind of set. */
const mixed = /^(word|place)$|Word$/
const signedCall = /^(floor|min|max|abs|sign|[gs]etUint32|(read|write)UInt32[LB]E)$/

/** The misuses in the files below `folder`, in the TypeScript project at `root`. */
export function misusedReferences(root: string, folder: string): Violation[] {
  const api = new API({ cwd: root })
  try {
    const snapshot = api.createSnapshot({ openProjects: [join(root, 'tsconfig.json')] })
    const { program, checker } = snapshot.getProjects()[0]!
    const flows = new Flows(checker, join(root, folder))
    for (const file of program.getSourceFileNames())
      if (file.startsWith(join(root, folder))) flows.visit(program.getSourceFile(file)!, undefined)
    return flows.misuses().map(node => {
      const { fileName, text } = node.getSourceFile()
      const where = `${relative(root, fileName)}:${text.slice(0, node.end).split('\n').length}`
      return { where, what: `${node.getText()} depends on the sign or the granule of a reference` }
    })
  } finally {
    api.close()
  }
}

/** A place for a value is its declaration. That of a function stands for its result. */
class Flows {
  private readonly checker: Checker
  private readonly folder: string
  private readonly moves: [from: Node, to: Node][] = []
  private readonly arguments: [from: Node, callee: Node, index: number][] = []
  private readonly located: Node[] = []
  private readonly forbidden: [operand: Node, use: Node][] = []
  private readonly places = new Map<Node, Node[]>()

  constructor(checker: Checker, folder: string) {
    this.checker = checker
    this.folder = folder
  }

  /** `within` is the function around the node. */
  visit(node: Node, within: Node | undefined): void {
    const { initializer, body, parameters } = node as { initializer?: Node; body?: Node; parameters?: Node[] }
    if (initializer) this.move(initializer, node)
    if (parameters && body) this.move(body, node)
    if (is.isReturnStatement(node) && node.expression) this.move(node.expression, within!)
    if (is.isBindingElement(node) && is.isObjectBindingPattern(node.parent)) this.destructure(node)
    if (is.isBinaryExpression(node)) this.operate(node, node.left, node.operatorToken.getText(), node.right)
    if (is.isCallExpression(node) || is.isNewExpression(node)) {
      for (const callee of origins(node.expression)) this.call(node, callee, [...(node.arguments ?? [])])
    }
    node.forEachChild(child => this.visit(child, parameters ? node : within))
  }

  misuses(): Node[] {
    this.resolve([this.moves, this.arguments, this.located, this.forbidden].flat(2).filter(isName))
    const placesOf = (node: Node): Node[] => this.places.get(node) ?? [node]
    const passed = this.arguments.flatMap(([from, callee, index]) =>
      placesOf(callee).flatMap(place =>
        parametersOf(place)
          .slice(index, index + 1)
          .map(to => [from, to]),
      ),
    )
    const edges = [...this.moves, ...passed].flatMap(([from, to]) =>
      placesOf(from!).flatMap(source => placesOf(to!).map(target => [source, target])),
    )
    const sources = reach(
      this.located.flatMap(placesOf),
      edges.map(edge => edge.toReversed()),
    )
    const references = reach(sources, edges)
    const wrong = this.forbidden.filter(([operand]) => placesOf(operand).some(place => references.has(place)))
    return [...new Set(wrong.map(([, use]) => use))]
  }

  private move(value: Node, to: Node): void {
    for (const from of origins(value)) this.moves.push([from, to])
  }

  private destructure(element: Node & { name?: Node; propertyName?: Node }): void {
    const type = this.checker.getTypeAtLocation(element.parent)!
    const property = this.checker.getPropertyOfType(type, (element.propertyName ?? element.name)!.getText())
    for (const place of this.declarationsOf(property)) this.moves.push([place, element])
  }

  private operate(node: Node, left: Node, operator: string, right: Node): void {
    if (assigning.test(operator)) for (const to of origins(left)) this.move(right, to)
    if (signedOperator.test(operator)) this.forbid([left, right], node)
    if (operator === '>>>' && right.getText() === '0') this.forbid(isPacked(node) ? [] : [left, node], node)
    else if (computing.test(operator) && !mayCompute.test(node.getSourceFile().fileName))
      this.forbid([left, right], node)
  }

  private call(node: Node, callee: Node, values: Node[]): void {
    if (isName(callee) && locating.test(callee.text)) this.located.push(...values.flatMap(origins))
    if (isName(callee) && signedCall.test(callee.text)) this.forbid([...values, node], node)
    for (const [index, value] of values.entries())
      for (const from of origins(value)) this.arguments.push([from, callee, index])
  }

  private forbid(operands: Node[], use: Node): void {
    for (const operand of operands.flatMap(origins)) this.forbidden.push([operand, use])
  }

  /** One request for all names: each costs a round trip to the compiler. */
  private resolve(names: Identifier[]): void {
    const distinct = [...new Set(names)]
    const symbols = this.checker.getSymbolAtLocation(distinct)
    const known = new Map<Named | undefined, Node[]>()
    for (const [i, name] of distinct.entries()) {
      if (mixed.test(name.text)) continue
      const places = known.getOrInsertComputed(symbols[i], symbol => this.declarationsOf(symbol))
      if (places.length > 0) this.places.set(name, places)
    }
  }

  private declarationsOf(symbol: Named | undefined): Node[] {
    if (symbol === undefined) return []
    const { declarations } = symbol.flags & SymbolFlags.Alias ? this.checker.getAliasedSymbol(symbol) : symbol
    const folder = this.folder.toLowerCase()
    return declarations
      .filter(each => each.path.toLowerCase().startsWith(folder))
      .map(each => each.resolve()!)
  }
}

/** Whether an unsigned form at once becomes a part of a larger number, or text. */
function isPacked({ parent: { parent } }: Node): boolean {
  if (is.isBinaryExpression(parent)) return parent.operatorToken.kind === Kind.AsteriskToken
  return is.isPropertyAccessExpression(parent)
}

function isName(node: Node | number): node is Identifier {
  return typeof node !== 'number' && is.isIdentifier(node)
}

/** The names and operations whose value an expression may have. Constants are sentinels, shared with others. */
function origins(node: Node): Node[] {
  if (is.isIdentifier(node)) return /^[A-Z_\d]+$/.test(node.text) ? [] : [node]
  if (is.isPropertyAccessExpression(node)) return [node.name]
  if (is.isConditionalExpression(node)) return [node.whenTrue, node.whenFalse].flatMap(origins)
  if (is.isArrowFunction(node)) return [node]
  if (is.isBinaryExpression(node)) {
    const operator = node.operatorToken.getText()
    return choosing.test(operator) || operator === '=' ? [node.left, node.right].flatMap(origins) : [node]
  }
  const passing = [
    Kind.CallExpression,
    Kind.ParenthesizedExpression,
    Kind.NonNullExpression,
    Kind.AsExpression,
  ]
  return passing.includes(node.kind) ? origins((node as Node & { expression: Node }).expression) : []
}

function parametersOf(place: Node | undefined): Node[] {
  if (place === undefined) return []
  if (is.isClassDeclaration(place)) return parametersOf(place.members.find(is.isConstructorDeclaration))
  const { parameters, initializer } = place as { parameters?: Node[]; initializer?: Node }
  return parameters ? [...parameters] : parametersOf(initializer)
}

function reach(from: Iterable<Node>, edges: Node[][]): Set<Node> {
  const leaving = Map.groupBy(edges, ([source]) => source)
  const reached = new Set(from)
  for (const node of reached) for (const [, target] of leaving.get(node) ?? []) reached.add(target!)
  return reached
}
