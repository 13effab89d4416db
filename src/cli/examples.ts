/** Formats the "Examples" section of `--help`. Each example is given without the leading `mendgate`. */
export function formatExamples(...examples: readonly string[]): string {
  return ['', 'Examples:', ...examples.map((example) => `  $ mendgate ${example}`)].join('\n');
}
