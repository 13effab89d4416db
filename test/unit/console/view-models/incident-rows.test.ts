import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  emptyIncidentList,
  type IncidentRow,
  isFiltering,
  mergePage,
  noFilter,
  parseFilter,
  parseSortOrder,
  selectRows,
  sortOrders,
  toSearchParams,
} from '../../../../console/view-models/incident-rows.ts';

const row = (overrides: Partial<IncidentRow> & { id: string }): IncidentRow => ({
  title: 'KubePodCrashLooping',
  status: 'waiting',
  severity: 'critical',
  location: 'shop/cart',
  cluster: 'prod',
  subtitle: '',
  isRun: false,
  source: 'alertmanager',
  fields: {},
  openedAt: '2026-03-01T08:00:00.000Z',
  updatedAt: '2026-03-01T08:00:00.000Z',
  alerts: 1,
  searchText: 'kubepodcrashlooping shop/cart prod',
  ...overrides,
});
const ids = (rows: readonly IncidentRow[]): string[] => rows.map(({ id }) => id);

describe('mergePage', () => {
  test('keeps loaded rows when the first page is refreshed', () => {
    const first = mergePage(emptyIncidentList, [row({ id: '03' }), row({ id: '02' })], 'after-02');
    const second = mergePage(first, [row({ id: '01' })], null);
    const refreshed = mergePage(second, [row({ id: '05' }), row({ id: '04' })]);
    expect(ids(selectRows(refreshed.rows.values(), noFilter, 'newest'))).toEqual(['05', '04', '03', '02', '01']);
    expect(refreshed.cursor).toBeNull();
  });

  test('returns the same object when nothing changed', () => {
    const loaded = mergePage(emptyIncidentList, [row({ id: '01' })], 'after-01');
    expect(mergePage(loaded, [row({ id: '01' })])).toBe(loaded);
    expect(mergePage(loaded, [row({ id: '01', alerts: 2 })])).not.toBe(loaded);
  });

  test('keeps the newest version regardless of page order', () => {
    const newer = row({ id: '01', status: 'recovered', updatedAt: '2026-03-01T09:00:00.000Z' });
    const older = row({ id: '01', status: 'running' });
    for (const [a, b] of [
      [newer, older],
      [older, newer],
    ] as const)
      expect(mergePage(mergePage(emptyIncidentList, [a]), [b]).rows.get('01')?.status).toBe('recovered');
  });
});

describe('selectRows', () => {
  const rows = [
    row({ id: '01', severity: 'low', status: 'closed', searchText: 'disk full shop/db' }),
    row({ id: '02', severity: undefined, status: 'open', searchText: 'disk full shop/cart' }),
    row({ id: '03', severity: 'high', status: 'running', fields: { namespace: 'shop', assignee: 'ada' } }),
  ];
  test.each([
    [{ text: 'DISK cart' }, ['02']],
    [{ text: 'disk nothing' }, []],
    [{ status: 'active' as const }, ['03', '02']],
    [{ status: 'closed' as const }, ['01']],
    [{ severity: 'high' as const }, ['03']],
    [{ namespace: 'shop', assignee: 'ada' }, ['03']],
    [{ namespace: 'sho' }, []],
    [{}, ['03', '02', '01']],
  ])('%j', (overrides, expected) => {
    expect(ids(selectRows(rows, { ...noFilter, ...overrides }, 'newest'))).toEqual(expected);
  });

  test.each([
    ['newest', ['03', '02', '01']],
    ['oldest', ['01', '02', '03']],
    ['severity', ['03', '01', '02']],
  ] as const)('sorts by %s', (sorting, order) => {
    expect(ids(selectRows(rows, noFilter, sorting))).toEqual(order);
  });

  test('by default, lists the incidents that wait for a user first, the ended ones last, and only the runs that need work', () => {
    const all = [
      ...rows,
      row({ id: '00', status: 'escalated' }),
      row({ id: '04', status: 'recovered', severity: 'low' }),
      row({ id: '05', status: 'recovered', isRun: true }),
      row({ id: '06', status: 'escalated', severity: undefined, isRun: true }),
    ];
    expect(ids(selectRows(all, noFilter, 'priority'))).toEqual(['00', '06', '03', '02', '04', '01']);
    expect(ids(selectRows(all, { ...noFilter, status: 'recovered' }, 'priority'))).toEqual(['05', '04']);
  });

  test('returns all 10,000 rows in every sort order', () => {
    const many = Array.from({ length: 10_000 }, (_, index) => row({ id: String(index).padStart(6, '0') }));
    for (const sorting of sortOrders) expect(new Set(ids(selectRows(many, noFilter, sorting))).size).toBe(10_000);
  });
});

describe('URL parameters', () => {
  test('round-trip the filter and sort order', async () => {
    const filter = fc.record({
      text: fc.string({ maxLength: 200 }),
      status: fc.constantFrom('all', 'active', 'waiting', 'closed'),
      severity: fc.constantFrom('all', 'low', 'critical'),
      cluster: fc.constantFrom(undefined, 'all', 'prod'),
    }) as fc.Arbitrary<typeof noFilter>;
    await fc.assert(
      fc.property(filter, fc.constantFrom(...sortOrders), (selected, sorting) => {
        const params = new URLSearchParams(new URLSearchParams(toSearchParams(selected, sorting)).toString());
        expect(parseSortOrder(params)).toBe(sorting);
        expect(parseFilter(params)).toEqual({ ...selected, text: selected.text.toWellFormed() });
      }),
    );
  });

  test('fall back to defaults for invalid values', () => {
    const params = new URLSearchParams('status=burning&severity=__proto__&sort=constructor');
    expect(isFiltering(parseFilter(params))).toBe(false);
    expect(parseSortOrder(params)).toBe('priority');
  });
});
