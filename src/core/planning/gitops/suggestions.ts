import * as z from 'zod';
import { isRecord, type Json } from '../../../contracts/common/json.ts';
import type { Assignment, SourceChange } from '../../../contracts/gitops/source.ts';
import type { EditQuestion } from '../../../contracts/gitops/suggestion.ts';
import { getShortKind } from '../../../contracts/kubernetes/any-kind.ts';
import type { GitStep } from '../../../contracts/remediation/step.ts';
import { formatFieldPath } from '../../../views/changes/change.ts';
import { maskJson } from '../../platform/common/masking.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { FileTree } from '../../platform/ports/git.ts';
import { readField, withField } from '../source-changes.ts';
import { attempt } from './proof/render.ts';
import { readText } from './proof/tree.ts';
import { type Checkout, cannotEdit, type FileEdit } from './sources/checkout.ts';
import { redactFile } from './sources/edit.ts';
import { setYamlValue } from './sources/yaml.ts';

/** In characters. The question is stored with its proposal. */
const maxQuestionLength = 32_000;
const maxFileLength = 10_000;
const maxFilesRead = 300;

/** The reply of the LLM. */
export const EditReply = z.object({
  edits: z
    .array(
      z.object({
        assignments: z
          .array(
            z.object({
              file: z.string().max(500),
              document: z.int().min(0).max(500),
              path: z.array(z.string().max(253)).min(1).max(20),
              value: z.union([z.string().max(500), z.number(), z.boolean()]),
            }),
          )
          .min(1)
          .max(6),
      }),
    )
    .max(3),
});

const isTemplate = (path: string): boolean => /(?:^|\/)templates\//.test(path);

/**
 * Selects what an LLM needs to find the place: the files that the object is rendered from, those that mention it or the
 * field first. Files with a Secret are left out.
 */
export function buildEditQuestion(
  tree: FileTree,
  inputs: readonly string[],
  { ref, changes }: GitStep,
  about: Pick<EditQuestion, 'step' | 'problem'>,
): EditQuestion {
  const words = [
    ref.name,
    getShortKind(ref.kind),
    ...changes.flatMap(({ path, before }) => [path.at(-1), before]),
  ].filter((word) => typeof word === 'string');
  const ranked = inputs
    .filter((path) => /\.(?:ya?ml|tpl)$/.test(path))
    .slice(0, maxFilesRead)
    .map((path) => ({ path, text: readText(tree, path) }))
    .filter(({ text }) => !/^(?:kind: *["']?Secret\b|sops:)/m.test(text))
    .map((file) => {
      const mentions = words.filter((word) => file.text.includes(word)).length;
      return { ...file, score: mentions + (/values|kustomization/.test(file.path) ? words.length : 0) };
    })
    .sort((a, b) => b.score - a.score);
  const files: EditQuestion['files'] = [];
  let length = 0;
  for (const { path, text } of ranked) {
    if (length + Math.min(text.length, maxFileLength) > maxQuestionLength) continue;
    const [redacted] = isTemplate(path) ? [redactText(text)] : attempt(() => [redactFile(text)]);
    if (redacted === undefined) continue;
    files.push({ path, text: redacted.slice(0, maxFileLength), isEditable: !isTemplate(path) });
    length += Math.min(redacted.length, maxFileLength);
  }
  const show = ({ path }: SourceChange, value: Json | undefined) =>
    JSON.stringify(readField(maskJson(withField({}, path, value)), path)) ?? 'not set';
  const lines = changes.map(
    (item) => `${formatFieldPath(item.path)}: ${show(item, item.before)} -> ${show(item, item.after)}`,
  );
  return { ...about, object: `${ref.kind} ${ref.name}`, changes: lines, files };
}

/**
 * Whether a suggestion only sets values that the plan contains, in files that it may edit. Rendering cannot see a value
 * that takes effect only in a cluster.
 */
export function isPermitted(
  edit: readonly Assignment[],
  { files }: EditQuestion,
  changes: readonly SourceChange[],
): boolean {
  const listScalars = (value: unknown): string[] =>
    Array.isArray(value) || isRecord(value) ? Object.values(value).flatMap(listScalars) : [String(value)];
  const planned = changes.flatMap(({ path, after }) => listScalars(withField({}, path, after)));
  return edit.every(
    ({ file, value }) =>
      files.some(({ path, isEditable }) => path === file && isEditable) &&
      planned.some((text) => text.includes(String(value))),
  );
}

/** Sets values in the files of a checkout. */
export async function applyAssignments(
  checkout: Checkout,
  assignments: readonly (Omit<Assignment, 'value'> & { value: Json | undefined })[],
): Promise<FileEdit[]> {
  for (const { file, document, path, value } of assignments)
    await checkout.update(file, (text) => setYamlValue(text, document, path, value));
  const files = checkout.listEdits();
  if (files.length === 0) throw cannotEdit('the source already has these values');
  return files;
}
