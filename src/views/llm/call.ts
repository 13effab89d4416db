/** What to do when a model has declined a request for its content. */
export const refusalHint =
  'Safety filters can react to attack strings in logs. List a fallback model after this one, because another model usually answers.';

/** Says which models answered a test call, with any warnings and missing prices. */
export const describeTestCall = (check: { models: string[]; warnings: string[]; missingPrices?: string[] }): string =>
  [`${check.models.join(' and ')} answered a test call.`, ...check.warnings, ...(check.missingPrices ?? [])].join(' ');
