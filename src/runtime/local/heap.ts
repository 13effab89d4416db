import { setFlagsFromString } from 'node:v8';

/**
 * Makes V8 collect garbage once the heap has grown by 30% since the last full collection. On a machine with much memory,
 * it would otherwise wait until the heap is four times as large.
 */
export function limitHeapGrowth(): void {
  setFlagsFromString('--heap-growing-percent=30');
}
