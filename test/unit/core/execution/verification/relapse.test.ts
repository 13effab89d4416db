import { expect, test } from 'vitest';
import type { Indicator } from '../../../../../src/contracts/remediation/verification.ts';
import { assessRelapse } from '../../../../../src/core/execution/verification/relapse.ts';
import { caller, control, errors, measureUntil, pods, requests, stepSeconds } from './drawings.ts';

const watchedFrom = 120;

/** Returns the time of the first check that finds a relapse, if one does in ten minutes. */
function findRelapse(indicators: Indicator[], wasReleased = false): number | undefined {
  for (let seconds = watchedFrom + stepSeconds; seconds <= 600; seconds += stepSeconds)
    if (assessRelapse({ ...measureUntil(seconds, indicators), watchedFrom }, wasReleased)) return seconds;
  return undefined;
}

test.for<[string, number | undefined, Indicator[]]>([
  ['requests fail for two slots', 150, [requests('555|........5')]],
  ['they fail far less than before the fix', 180, [requests('555|........s')]],
  ['they have a few bad slots', undefined, [requests('555|........s.s.s.s.s.')]],
  ['they fail for one slot', undefined, [requests('555|........F.')]],
  ['they had failed for two slots before the window of the verdict', undefined, [requests('555|55.')]],
  ['a late source reports failures from just before the verdict', 135, [requests('555|......55.')]],
  ['they fail while a control does', undefined, [requests('555|........5'), control('...|........F')]],
  ['they fail while a pod is replaced', undefined, [requests('555|........FFF.'), pods('...|........~~~.')]],
  ['they go on failing after that', 180, [requests('555|........F'), pods('...|........~~~.')]],
  ['the error in the log is back', 150, [errors('FFF|........F')]],
  ['something that did not show the fault fails', 180, [requests('555|.'), caller('...|........F')]],
])('if %s, the time of the relapse is %s', ([, expected, indicators]) => {
  expect(findRelapse(indicators)).toBe(expected);
});

test('after a later release, only the same finding is a relapse', () => {
  expect(findRelapse([requests('555|........5')], true)).toBeUndefined();
  expect(findRelapse([pods('FFF|........F', { kind: 'cause' })], true)).toBe(135);
});
