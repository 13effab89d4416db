import { createTwoFilesPatch, FILE_HEADERS_ONLY } from 'diff';
import { stringify } from 'yaml';
import { formatAwsRef } from '../../../contracts/aws/resources.ts';
import { type FieldDiff, formatFieldPath } from '../../../contracts/changes/change.ts';
import type { Resource } from '../../../contracts/common/resource.ts';

/** Renders fields whose `before` is the present value as a unified diff. */
export function renderFields(ref: Resource, fields: readonly FieldDiff[]): string {
  const render = (side: 'before' | 'after') =>
    fields.map((field) => (field[side] === undefined ? '' : stringify({ [formatFieldPath(field.path)]: field[side] })));
  const label = formatAwsRef(ref);
  return createTwoFilesPatch(label, label, render('before').join(''), render('after').join(''), 'current', 'planned', {
    headerOptions: FILE_HEADERS_ONLY,
  });
}
