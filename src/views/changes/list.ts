import type { ChangeList } from '../../contracts/api/changes.ts';
import type { ChangeReport } from '../../contracts/changes/report.ts';
import { describeGaps } from './history.ts';
import { buildChangeReport, toChangeView } from './report.ts';

/** Converts a list for display. `maxLength` limits the characters of JSON that its changes take. */
export const toChangeReport = ({ to, items, gaps }: ChangeList, maxLength = Infinity): ChangeReport =>
  buildChangeReport(
    { until: to, changes: items.map((change) => toChangeView(change)), gaps: describeGaps(gaps) },
    { items: items.length, length: maxLength },
  );
