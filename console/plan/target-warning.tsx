import Alert from '@cloudscape-design/components/alert';
import type { ReactNode } from 'react';
import { InlineText } from '../components/untrusted-text.tsx';

/** Shows what an approver must know first, such as the warnings of the safety check. */
export const TargetWarning = ({ text }: { text: string }): ReactNode => (
  <Alert type="warning" header="Before you approve">
    <InlineText text={text} maxLength={4000} />
  </Alert>
);
