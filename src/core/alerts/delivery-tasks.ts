// The work on a webhook body that grows with its size, as tasks for the `parser` port.
import type { Instant } from '../../contracts/common/time.ts';
import { defineRequestTask, maxCheapBytes } from '../platform/common/parser-task.ts';
import { parseDelivery, previewPayload, type RawDelivery, redactPayload, validateDelivery } from './parse-delivery.ts';
import { estimateFootprint } from './quota.ts';

type Payload = Pick<RawDelivery, 'bytes' | 'contentType'>;

/** A mapping can produce megabytes from a small body. */
const isCheap = ({ bytes, mapping }: Payload & Pick<RawDelivery, 'mapping'>): boolean =>
  bytes.length <= maxCheapBytes && !mapping;

function countAlerts(delivery: RawDelivery) {
  const { alerts, ignored } = validateDelivery(delivery);
  return { alerts: alerts.length, ignored, footprint: estimateFootprint(delivery.bytes, alerts) };
}

/** See the functions that they call. `validate` returns only the number of alerts, their footprint, and what is ignored. */
export const deliveryTasks = {
  validate: defineRequestTask('validate-delivery', countAlerts, isCheap),
  parse: defineRequestTask(
    'parse-delivery',
    (input: RawDelivery & { receivedAt: Instant }) => parseDelivery(input),
    isCheap,
  ),
  redact: defineRequestTask(
    'redact-payload',
    ({ bytes, contentType }: Payload) => redactPayload(bytes, contentType),
    isCheap,
  ),
  preview: defineRequestTask(
    'preview-payload',
    ({ bytes, contentType }: Payload) => previewPayload(bytes, contentType),
    isCheap,
  ),
};
