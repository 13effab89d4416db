import * as z from 'zod';
import { toInstant } from '../../../contracts/common/time.ts';
import type { LogSearchResult } from '../../../core/platform/ports/evidence-sources.ts';
import { type FieldRole, listCandidates, readField, readText } from './fields.ts';
import type { LogStoreOptions } from './options.ts';

/** A document, with the epoch milliseconds of each time field and its position in the shard as sort values. */
export const Hit = z.object({ _source: z.record(z.string(), z.unknown()), sort: z.array(z.unknown()) });
type Hit = z.infer<typeof Hit>;

/** A shipper that parses JSON lines moves their level and error out of the message. */
const levelFields = ['level', 'log.level'];
const errorFields = ['error', 'error.message', 'err', 'err.message', 'exception'];
const stackFields = ['error.stack_trace', 'err.stack', 'stack_trace', 'stack'];
/** Left in the line by a shipper that expects Docker's log format. */
const criPrefix = /^\d{4}-\d\d-\d\dT\S{8,30} std(?:out|err) [FP] /;

/** Converts hits, newest first, to lines, oldest first. */
export function toLines(hits: readonly Hit[], options: LogStoreOptions): LogSearchResult['lines'] {
  const read = ({ _source }: Hit, role: FieldRole) => readText(_source, listCandidates(options, role));
  return hits
    .toReversed()
    .map((hit) => ({ hit, millis: hit.sort.slice(0, -1).map(Number).find(isTime) ?? 0, order: findOrder(hit) }))
    .sort((a, b) => a.millis - b.millis || a.order - b.order)
    .map(({ hit, millis }) => ({
      at: toInstant(millis),
      text: formatText(hit, read(hit, 'message')),
      namespace: read(hit, 'namespace'),
      pod: read(hit, 'pod'),
      container: read(hit, 'container'),
    }));
}

const isTime = (millis: number): boolean => millis > 0 && millis < 1e14;

/** Orders the lines of one millisecond, such as those of a stack trace, which shards return in any order. */
function findOrder({ _source }: Hit): number {
  const offset = readField(_source, 'log.offset');
  if (typeof offset === 'number') return offset;
  const times = ['time', 'timestamp', '@timestamp'].map((name) => readText(_source, [name]) ?? '');
  return Math.max(...times.map((time) => Number(`0.${/:\d\d\.\d{3}(\d+)/.exec(time)?.[1] ?? 0}`)));
}

function formatText({ _source }: Hit, message: string | undefined): string {
  if (message === undefined) {
    const { kubernetes: _kubernetes, resource: _resource, Resource: _Resource, ...content } = _source;
    return JSON.stringify(content);
  }
  const line = message.replace(criPrefix, '').trimEnd();
  const [level, error, stack] = [levelFields, errorFields, stackFields].map((names) => readText(_source, names));
  const isParsed = !line.startsWith('{') && (level ?? error ?? stack) !== undefined;
  return isParsed ? JSON.stringify({ level, message: line, error, stack }) : line;
}
