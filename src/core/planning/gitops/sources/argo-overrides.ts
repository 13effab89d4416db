// Edits `.argocd-source.yaml` and `.argocd-source-APP.yaml`, where Argo CD Image Updater writes its tags. They override
// the Application and every other file.
import type { Json } from '../../../../contracts/common/json.ts';
import type { SourceChange, SourceEdit } from '../../../../contracts/gitops/source.ts';
import { parseImage } from '../../../../shared/kubernetes/image.ts';
import { readField } from '../../source-changes.ts';
import { findImageOverride } from '../objects.ts';
import type { Attempt, Checkout } from './checkout.ts';
import { isImage } from './images.ts';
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

const maxCandidates = 4;

/** Several parameters can have a live value. Rendering shows which of them sets the field. */
function listParameterEdits(content: Json | undefined, { changes }: SourceEdit): Assignments[] {
  const parameters = readField(content, ['helm', 'parameters']);
  if (!Array.isArray(parameters)) return [];
  const matches = changes
    .flatMap(listParts)
    .map(([before, after]) =>
      parameters.flatMap((item, index) =>
        String(readField(item, ['value'])) === before
          ? { path: ['helm', 'parameters', String(index), 'value'], value: after }
          : [],
      ),
    )
    .filter(({ length }) => length > 0);
  const count = Math.min(maxCandidates, Math.max(0, ...matches.map(({ length }) => length)));
  return Array.from({ length: count }, (_, rank) => matches.flatMap((found) => found[rank] ?? found.slice(0, 1)));
}

/** Lists the live and the planned text of what a parameter can hold: a value, or a part of an image. */
function listParts(change: SourceChange): [before: string, after: string][] {
  const { before, after } = change;
  const [live, planned] = [parseImage(before), parseImage(after)];
  const parts = isImage(change) ? (['name', 'tag', 'digest'] as const).map((key) => [live[key], planned[key]]) : [];
  return [[before, after], ...parts]
    .filter((pair) => pair[0] !== pair[1] && pair.every((value) => value !== undefined && typeof value !== 'object'))
    .map(([old, next]) => [String(old), String(next)]);
}
