/** The start and end offsets of a part of a text. */
export type Span = readonly [start: number, end: number];

/** Sorts spans, and joins those that overlap or touch. */
export function mergeSpans(spans: readonly Span[]): Span[] {
  const merged: [number, number][] = [];
  for (const [start, end] of spans.toSorted((a, b) => a[0] - b[0])) {
    const last = merged.at(-1);
    if (last && start <= last[1]) last[1] = Math.max(last[1], end);
    else merged.push([start, end]);
  }
  return merged;
}

/** Replaces parts of a text. The spans must be sorted and must not overlap. */
export function replaceSpans(text: string, spans: readonly Span[], replace: (part: string) => string): string {
  let [result, offset] = ['', 0];
  for (const [start, end] of spans) {
    result += text.slice(offset, start) + replace(text.slice(start, end));
    offset = end;
  }
  return result + text.slice(offset);
}
