const kubeletPrefix = /^\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}\.\d{9}(?:Z|[+-]\d{2}:\d{2})(?: |$)/;

/**
 * Transforms a log without the timestamps that the kubelet puts before each line, as in `kubectl logs --timestamps`.
 *
 * @param transform - Must keep the end of the log.
 * @returns The result, and the timestamp of each of its lines if the log has them.
 */
export function splitKubeletTimestamps(
  log: string,
  transform = (text: string) => text,
): { text: string; timestamps?: string[] } {
  const lines = kubeletPrefix.test(log) ? log.replace(/\n$/, '').split('\n') : [];
  const timestamps = lines.flatMap((line) => kubeletPrefix.exec(line)?.[0].trimEnd() ?? []);
  if (lines.length === 0 || timestamps.length < lines.length) return { text: transform(log) };
  const text = transform(
    lines.map((line) => line.replace(kubeletPrefix, '')).join('\n') + (log.endsWith('\n') ? '\n' : ''),
  );
  // Aligned at the end. If redaction joined lines, those before them get a slightly later time.
  const count = text.replace(/\n$/, '').split('\n').length;
  return count > timestamps.length ? { text } : { text, timestamps: timestamps.slice(-count) };
}
