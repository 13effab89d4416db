import * as z from 'zod';
import { isRecord, type Json } from '../../../../../contracts/common/json.ts';
import type { FieldPath, SourceChange, SourceEdit } from '../../../../../contracts/gitops/source.ts';
import { formatFieldPath } from '../../../../../views/changes/change.ts';
import { readField, withField } from '../../../source-changes.ts';
import { type Attempt, type Checkout, cannotEdit, resolvePath } from '../checkout.ts';
import { type Definition, findDefinition } from '../definitions.ts';
import { editManifests, mergeValues, readDefinedValue } from '../manifests.ts';
import { addNames } from '../release.ts';
import { parseYaml, setYamlValue } from '../yaml.ts';
import { replaceText, setTemplateField } from './literal-text.ts';
import { getKind, getMergedPath, readIncludedFiles, readTemplates, replaceLiteral } from './templates.ts';
import { type Chart, traceValues } from './trace.ts';

/** A values file, or the values at `path` in another file. */
interface ValueLayer {
  file: string;
  path?: FieldPath;
}

const ChartFile = z.object({
  name: z.string().optional(),
  dependencies: z.array(z.object({ name: z.string(), alias: z.string().optional() })).nullish(),
});

/** Whether one dotted path contains the other. */
const overlaps = (a: string, b: string): boolean => `${a}.`.startsWith(`${b}.`) || `${b}.`.startsWith(`${a}.`);

/** Lists the ways to make changes in a chart's values files, or where the chart has the text written out. */
export async function listChartAttempts(checkout: Checkout, edit: SourceEdit): Promise<Attempt[]> {
  const { directory, valueFiles = [] } = edit;
  if (directory === undefined)
    return listFileAttempts(
      checkout,
      edit,
      valueFiles.map((file) => ({ file })),
    );
  const file = resolvePath(directory, 'Chart.yaml');
  const { name, dependencies } = ChartFile.safeParse(parseYaml((await checkout.read(file)) ?? '', file)[0]).data ?? {};
  const templates = await readTemplates(checkout, resolvePath(directory, 'templates'));
  const chart = {
    templates: templates.flatMap(({ text }) => text.split(/^---/m)),
    subcharts: (dependencies ?? []).map((dependency) => dependency.alias ?? dependency.name),
  };
  const layers = [resolvePath(directory, 'values.yaml'), ...valueFiles].map((path) => ({ file: path }));
  const inValues = await listFileAttempts(checkout, addNames(edit, [name]), layers, chart);
  // A template without a kind can define a part of any object.
  const own = templates.filter(({ text }) => text.includes(edit.object.kind) || getKind(text) === undefined);
  const included = await readIncludedFiles(checkout, directory, templates);
  const listAttempts = (apply: (text: string, change: SourceChange) => string | undefined) =>
    [...own, ...included].flatMap(({ file: path, text }): Attempt[] => {
      const edited = edit.changes.reduce<string | undefined>((current, item) => current && apply(current, item), text);
      return edited === undefined ? [] : [(target) => target.update(path, () => edited)];
    });
  const replace = (text: string, change: SourceChange) => replaceLiteral(text, change) ?? replaceText(text, change);
  // A value that adds a field is easier to maintain than a line in a template, so that comes last.
  const asFields = listAttempts((text, change) => setTemplateField(text, edit.object, change) ?? replace(text, change));
  return [...inValues.slice(0, 1), ...listAttempts(replace).slice(0, 2), ...inValues.slice(1), ...asFields.slice(0, 2)];
}

/** Lists the ways to make changes in the values of the only chart that a kustomization renders. */
export async function listInflatedAttempts(
  checkout: Checkout,
  edit: SourceEdit,
  { overlays }: Definition,
): Promise<Attempt[]> {
  const [overlay] = overlays;
  const named =
    overlay?.helmCharts.filter(({ name }, _, all) => all.length === 1 || name === edit.release?.chart) ?? [];
  const [entry, other] = named;
  if (overlay === undefined || entry === undefined || other !== undefined || overlays.length > 1) return [];
  const files = [entry.valuesFile ?? [], entry.additionalValuesFiles].flat();
  const layers: ValueLayer[] = files.map((file) => ({ file: resolvePath(overlay.directory, file) }));
  const inline = {
    file: overlay.file,
    path: ['helmCharts', String(overlay.helmCharts.indexOf(entry)), 'valuesInline'],
  };
  if (entry.valuesInline !== undefined) layers.splice(entry.valuesFile === undefined ? 0 : 1, 0, inline);
  return listFileAttempts(checkout, addNames(edit, [entry.name, entry.releaseName]), layers);
}

/** Writes to the last layer, which is usually the environment's own, or else to the one that has the value. */
async function listFileAttempts(
  checkout: Checkout,
  edit: SourceEdit,
  all: ValueLayer[],
  chart?: Chart,
): Promise<Attempt[]> {
  const layers: (ValueLayer & { content: Json })[] = [];
  for (const layer of all) {
    const text = await checkout.read(layer.file);
    if (text !== undefined)
      layers.push({ ...layer, content: readField(parseYaml(text, layer.file)[0], layer.path ?? []) ?? {} });
  }
  const values = layers.reduce<Json | undefined>((merged, { content }) => mergeValues(merged, content), {}) ?? {};
  return traceValues(values, edit, chart).flatMap(({ changes }, rank) => {
    const deciding = layers.findLastIndex(({ content }) =>
      changes.some(({ path }) => readField(content, getMergedPath(path)) !== undefined),
    );
    // The chart's own values.yaml is the default of every environment.
    const usable = layers.filter(
      ({ file }, index) => index === layers.length - 1 || (index >= deciding && !(chart && file === all[0]?.file)),
    );
    return usable
      .reverse()
      .slice(0, rank === 0 ? undefined : 1)
      .map((layer) => async (target: Checkout) => {
        rejectOverridden(edit, changes);
        const updated = changes.reduce<Json>(
          (current, { path, after }) => withField(current, path, after) ?? null,
          values,
        );
        for (const { path, after } of changes) {
          // Helm replaces lists as a whole, and only null removes an inherited value.
          const merged = getMergedPath(path);
          const isInOwnList = merged.length < path.length && readField(layer.content, merged) !== undefined;
          const value = isInOwnList ? after : (readField(updated, merged) ?? null);
          await target.update(layer.file, (text) =>
            setYamlValue(text, 0, [...(layer.path ?? []), ...(isInOwnList ? path : merged)], value),
          );
        }
      });
  });
}

function rejectOverridden({ overriddenValues = [] }: SourceEdit, changes: readonly SourceChange[]): void {
  const names = changes.map(({ path }) => formatFieldPath(getMergedPath(path)));
  const name = names.find((own) => overriddenValues.some((other) => overlaps(other, own)));
  if (name !== undefined) throw cannotEdit(`the value ${name} is overridden outside the values files`);
}

/** Reads values that are written as a mapping, as YAML text, or as a list of parameters with dotted names. */
export function parseInlineValues(inline: Json | undefined): Json {
  if (typeof inline === 'string') return parseYaml(inline, 'the inline values')[0] ?? {};
  if (!Array.isArray(inline)) return inline ?? {};
  return inline.reduce<Json>(
    (values, item) => withField(values, String(readField(item, ['name'])).split('.'), readField(item, ['value'])) ?? {},
    {},
  );
}

/** Lists the ways to make changes in the values that another object holds, where that object is defined. */
export async function listInlineAttempts(
  checkout: Checkout,
  edit: SourceEdit,
  { object, path }: NonNullable<SourceEdit['inline']>,
): Promise<Attempt[]> {
  const holder = { ...edit, object, release: undefined };
  const definition = await findDefinition(checkout, holder);
  const { origin, manifest } = definition;
  if (origin === 'generator') return listFileAttempts(checkout, edit, [{ file: manifest.file }]);
  const inline = readDefinedValue(definition, path);
  const values = parseInlineValues(inline);
  const toHolderChanges = (changes: SourceChange[]): SourceChange[] => {
    if (typeof inline === 'string')
      return [
        {
          path,
          before: inline,
          after: changes.reduce((text, change) => setYamlValue(text, 0, change.path, change.after), inline),
        },
      ];
    if (Array.isArray(inline))
      return changes.map((change) => {
        const element = { key: 'name', value: formatFieldPath(change.path), index: 0 };
        if (typeof change.after === 'object' || change.after === undefined)
          throw cannotEdit(`${element.value} cannot be set as a parameter`);
        const before = readField(values, change.path);
        const after = String(change.after);
        return before === undefined
          ? { path: [...path, element], after: { value: after } }
          : { path: [...path, element, 'value'], before, after };
      });
    return changes.map((change) => ({
      ...change,
      path: [...path, ...change.path],
      before: readField(values, change.path),
    }));
  };
  return traceValues(isRecord(values) ? values : {}, edit).map(({ changes }) => async (target) => {
    rejectOverridden(edit, changes);
    for (const change of toHolderChanges(changes)) await editManifests(target, holder, change);
  });
}
