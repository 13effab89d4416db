import type * as z from 'zod';

const typeNames: Readonly<Record<string, string>> = {
  string: 'text',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  array: 'a list',
  tuple: 'a list',
  object: 'an object',
  record: 'an object',
};
const formatNames: Readonly<Record<string, string>> = {
  email: 'an email address',
  url: 'a URL, such as https://example.com',
  datetime: 'a date and time with a time zone, such as 2027-01-05T14:00:00Z',
  date: 'a date, such as 2027-01-05',
};

/**
 * Words a validation issue as what follows the name of its field, such as `must be a whole number`. A message that a
 * schema declares takes precedence.
 */
export function describeIssue(issue: z.core.$ZodRawIssue): string {
  switch (issue.code) {
    case 'invalid_type':
      return issue.input === undefined ? 'is required' : `must be ${typeNames[issue.expected] ?? issue.expected}`;
    case 'too_small':
      if (issue.minimum === 1 && issue.origin in units && !issue.exact) return 'must not be empty';
      return describeLimit(issue, issue.inclusive === false ? 'more than' : 'at least', issue.minimum);
    case 'too_big':
      return describeLimit(issue, issue.inclusive === false ? 'less than' : 'at most', issue.maximum);
    case 'invalid_value':
      return describeChoices(issue.values);
    case 'invalid_union':
      return Array.isArray(issue.options) ? describeChoices(issue.options) : 'has none of the accepted forms';
    case 'invalid_format':
      if (issue.format === 'regex') return `must match the pattern ${issue.pattern}`;
      if (issue.format === 'starts_with') return `must start with ${issue.prefix}`;
      return `must be ${formatNames[issue.format] ?? `in the format ${issue.format}`}`;
    case 'unrecognized_keys':
      return `has the unknown field${issue.keys.length > 1 ? 's' : ''} ${issue.keys.map((key) => `"${key}"`).join(', ')}`;
    case 'invalid_key':
      return 'is not an accepted name';
    case 'not_multiple_of':
      return `must be a multiple of ${issue.divisor}`;
    default:
      return 'is not valid';
  }
}

const units: Readonly<Record<string, string>> = { string: 'characters', array: 'items' };

function describeLimit(issue: { origin: string; exact?: boolean }, relation: string, limit: number | bigint): string {
  const amount = `${issue.exact ? 'exactly' : relation} ${limit}`;
  return issue.origin in units ? `must have ${amount} ${units[issue.origin]}` : `must be ${amount}`;
}

const describeChoices = (values: readonly unknown[]): string =>
  `must be ${values.length > 1 ? 'one of ' : ''}${values.map(String).join(', ')}`;
