// An explained diagnosis no longer lists the guesses that the evidence has refuted, because the rules make none.

import { convertBody, type Migration } from '../migration.ts';

const dropRefuted = convertBody((record: { diagnosis?: { refuted?: string[] } }) => {
  if (record.diagnosis === undefined) return record;
  const { refuted: _, ...diagnosis } = record.diagnosis;
  return { ...record, diagnosis };
});

export const migrateDiagnoses: Migration = { INC: dropRefuted, REPORT: dropRefuted };
