import Button from '@cloudscape-design/components/button';
import { type ReactNode, useState } from 'react';
import type { Change } from '../../src/views/decision/section.ts';
import { useIsTaller } from '../components/clamp.tsx';
import { Diff } from '../components/diff.tsx';

/** With more lines, the buttons would not be on the first screen of a phone. */
export const maxDiffLines = 10;
/** Long lines wrap, so the rows on the screen have a limit too. */
const maxRows = 12;

interface PlanDiffProps {
  change: Change;
  /** The accessible name of the diff. */
  label: string;
  /** Shows every changed line from the start. */
  isUncut: boolean;
}

/** Shows the short diff of a plan. If that lacks a part of the change, it says so, and offers the whole. */
export function PlanDiff({ change: { text, whole }, label, isUncut }: PlanDiffProps): ReactNode {
  const [isOpen, setOpen] = useState(isUncut);
  const [ref, isLong] = useIsTaller(maxRows);
  return (
    <div className="mg-changes">
      <div className="mg-clamp mg-short-diff" style={isLong && !isOpen ? { maxBlockSize: `${maxDiffLines}lh` } : {}}>
        <div ref={ref}>
          <Diff diff={isOpen && whole?.isCut ? whole.text : text} label={label} />
        </div>
      </div>
      {!isOpen && (whole?.isCut || isLong) && (
        <div>
          <strong className="mg-cut">This is only a part.</strong>{' '}
          <Button variant="inline-link" onClick={() => setOpen(true)}>
            Show the whole diff
          </Button>
        </div>
      )}
    </div>
  );
}
