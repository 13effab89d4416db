// Finds the Helm values that make some changes. The values of a release are in a Secret, which Mendgate does not read. So
// it finds the values that render the live fields, and those that render the planned ones, and sets those that differ.
import { isRecord, type Json } from '../../../../contracts/common/json.ts';
import type { FieldPath, SourceChange } from '../../../../contracts/gitops/source.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { HelmParameter } from '../../../../contracts/remediation/helm.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { isChecksum, isVersionLabel } from '../../generated-fields.ts';
import { isSourceOf, readField } from '../../source-changes.ts';
import { addNames, describeRelease } from '../sources/release.ts';
import { type Chart, traceValues } from '../sources/values/trace.ts';
import { listDeviations, listDifferences } from './compare.ts';
import { isDefinition, parseObjects } from './documents.ts';
import type { Subject } from './prove.ts';
import { memoize } from './tree.ts';

/** A chart with its default values. `render` returns its documents with some parameters. */
export interface OpenChart extends Chart {
  /** The names of the release and the chart. */
  names: string[];
  values: Json;
  render(parameters: HelmParameter[]): Promise<string[]>;
}

/** One scalar in the values. */
interface Value {
  path: string[];
  value: Json | undefined;
}

/** A longer value does not belong on a command line. */
const maxValueLength = 200;

/**
 * Returns parameters whose rendering makes the planned changes and no others, or undefined if none were found.
 *
 * @throws MendgateError if the chart cannot be rendered with its defaults.
 */
export async function findParameters(chart: OpenChart, subjects: readonly Subject[]) {
  const traced = { ...chart, render: memoize(chart.render) };
  const live: Value[] = [];
  const planned: Value[] = [];
  for (const subject of subjects)
    for (const { path, before, after } of subject.planned) {
      live.push(...(await findValues(traced, subject.live, path, before)));
      planned.push(...(await findValues(traced, subject.live, path, after)));
    }
  const resolve = (values: readonly Value[], path: string[]) =>
    values.findLast((item) => isJsonEqual(item.path, path))?.value ?? readField(chart.values, path);
  const paths = new Map([...live, ...planned].map(({ path }) => [JSON.stringify(path), path]));
  const differing = [...paths.values()]
    .map((path) => ({ path, value: resolve(planned, path) }))
    .filter(({ path, value }) => !isJsonEqual(value, resolve(live, path)));
  const [base, parameters] = [toParameters(live), toParameters(differing)];
  if (base === undefined || !parameters?.length) return undefined;
  return (await makesOnly(chart, base, parameters, subjects)) ? parameters : undefined;
}

/** Finds the values with which a field renders as `wanted`. It returns none if the defaults do, or no values do. */
async function findValues(chart: OpenChart, live: KubeObject, path: FieldPath, wanted: Json | undefined) {
  const objects = parse(await chart.render([]));
  const rendered = findObject(objects, live);
  if (rendered === undefined || wanted === undefined || hasValue(rendered, path, wanted)) return [];
  const change = { path, before: readField(rendered, path), after: wanted };
  const others = objects.filter((item) => item !== rendered);
  const object = { kind: rendered.kind, name: rendered.metadata.name };
  const target = addNames(
    { object, changes: [change], release: describeRelease(rendered, others, [change]) },
    chart.names,
  );
  for (const { changes } of traceValues(chart.values, target, chart)) {
    // Helm replaces a list as a whole, and the release may have other elements.
    if (!changes.every((item) => item.path.every((key) => typeof key === 'string'))) continue;
    const values = changes.flatMap((item) => listScalars(item.path.map(String), item.after));
    const parameters = toParameters(values);
    const documents = parameters && (await chart.render(parameters).catch(() => undefined));
    if (documents && hasValue(findObject(parse(documents), live), path, wanted)) return values;
  }
  return [];
}

async function makesOnly(
  chart: OpenChart,
  base: HelmParameter[],
  added: HelmParameter[],
  subjects: readonly Subject[],
) {
  const [before, after] = [await chart.render(base), await chart.render([...base, ...added])];
  const again = await chart.render(base);
  const objects = parse(after);
  const all = subjects.flatMap(({ planned }) => planned);
  const isMade = subjects.every(({ live, planned }) =>
    planned.every(({ path, after: value }) => hasValue(findObject(objects, live), path, value)),
  );
  return (
    isMade &&
    listDifferences({ before, after, again }).every((difference) => {
      const own = subjects.find(({ live }) => isJsonEqual(findObject(objects, live), difference.after));
      const follows = (change: SourceChange) => isChecksum(change) || isVersionLabel(change, all);
      return listDeviations(difference, own?.planned ?? []).every(follows);
    })
  );
}

const parse = (documents: readonly string[]) => parseObjects(documents.filter((text) => !isDefinition(text)));

/** A value of the release can rename its objects, so the only object of a kind counts too. */
function findObject(objects: readonly KubeObject[], { kind, metadata }: KubeObject): KubeObject | undefined {
  const ofKind = objects.filter((item) => item.kind === kind);
  return ofKind.length === 1 ? ofKind[0] : ofKind.find((item) => item.metadata.name === metadata.name);
}

function hasValue(object: KubeObject | undefined, path: FieldPath, wanted: Json | undefined): boolean {
  const value = readField(object, path);
  if (object === undefined || value === undefined) return object !== undefined && wanted === undefined;
  return isSourceOf(value, wanted) && isSourceOf(wanted, value);
}

const listScalars = (path: string[], value: Json | undefined): Value[] =>
  isRecord(value)
    ? Object.entries(value).flatMap(([key, item]) => listScalars([...path, key], item))
    : [{ path, value }];

/** Source: https://helm.sh/docs/intro/using_helm/#the-format-and-limitations-of---set */
function toParameters(values: readonly Value[]): HelmParameter[] | undefined {
  const parameters = values.flatMap(({ path, value }) => {
    const text = String(value);
    if (value === undefined || typeof value === 'object' || text.length > maxValueLength || text.includes('\n'))
      return [];
    const name = path.map((key) => key.replace(/[\\.,=[]/g, '\\$&')).join('.');
    return { name, value: text.replace(/[\\,{]/g, '\\$&'), ...(typeof value === 'string' && { forceString: true }) };
  });
  return parameters.length === values.length ? parameters : undefined;
}
