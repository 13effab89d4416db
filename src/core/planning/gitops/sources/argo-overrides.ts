// Edits `.argocd-source.yaml` and `.argocd-source-APP.yaml`, where Argo CD Image Updater writes its tags. They override
// the Application and every other file.
import { formatFieldPath } from '../../../../contracts/changes/change.ts';
import type { Json } from '../../../../contracts/common/json.ts';
import type { SourceEdit } from '../../../../contracts/gitops/source.ts';
import { readField } from '../../source-changes.ts';
import { findImageOverride } from '../objects.ts';
import type { Attempt, Checkout } from './checkout.ts';
import { isImage } from './images.ts';
import { parseInlineValues } from './values/edit-values.ts';
import { traceValues } from './values/trace.ts';
import { parseYaml, setYamlValue } from './yaml.ts';

/** Lists the ways to make changes in the override files, if one of them has the live values. */
export async function listOverrideAttempts(checkout: Checkout, edit: SourceEdit): Promise<Attempt[]> {
  const attempts: Attempt[] = [];
  for (const file of (edit.overrideFiles ?? []).toReversed()) {
    const text = await checkout.read(file);
    const content = text === undefined ? undefined : parseYaml(text, file)[0];
    for (const assignments of [...listImageEdits(content, edit), ...listParameterEdits(content, edit)])
      attempts.push((target) =>
        target.update(file, (old) =>
          assignments.reduce((next, { path, value }) => setYamlValue(next, 0, path, value), old),
        ),
      );
  }
  return attempts;
}

type Assignments = { path: string[]; value: Json }[];

function listImageEdits(content: Json | undefined, { changes }: SourceEdit): Assignments[] {
  const images = readField(content, ['kustomize', 'images']);
  if (!Array.isArray(images) || !changes.every(isImage)) return [];
  const found = changes.flatMap((change) => findImageOverride(images.map(String), change) ?? []);
  const assignments = found.map(({ index, after }) => ({ path: ['kustomize', 'images', String(index)], value: after }));
  return found.length === changes.length ? [assignments] : [];
}

function listParameterEdits(content: Json | undefined, edit: SourceEdit): Assignments[] {
  const parameters = readField(content, ['helm', 'parameters']);
  if (!Array.isArray(parameters)) return [];
  return traceValues(parseInlineValues(parameters), edit).flatMap(({ changes }) => {
    const assignments = changes
      .filter(({ before, after }) => before !== after)
      .map(({ path, after }) => ({
        index: parameters.findIndex((item) => readField(item, ['name']) === formatFieldPath(path)),
        after,
      }));
    if (assignments.some(({ index, after }) => index === -1 || after === undefined || typeof after === 'object'))
      return [];
    return [
      assignments.map(({ index, after }) => ({
        path: ['helm', 'parameters', String(index), 'value'],
        value: String(after),
      })),
    ];
  });
}
