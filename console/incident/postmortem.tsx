import Button from '@cloudscape-design/components/button';
import CopyToClipboard from '@cloudscape-design/components/copy-to-clipboard';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Markdown from 'markdown-to-jsx/react';
import type { ReactNode } from 'react';
import type { Postmortem } from '../../src/contracts/api/analytics.ts';
import { useReport } from '../api/analytics.ts';
import { saveAs } from '../api/client.ts';
import { QueryContent } from '../components/section.tsx';

const TextOnly = ({ children }: { children?: ReactNode }): ReactNode => children;

/** The draft quotes alerts and logs, so the preview has no HTML, links or images. Headings nest under the page's. */
const options = {
  disableParsingRawHTML: true,
  overrides: {
    a: TextOnly,
    img: TextOnly,
    input: TextOnly,
    h1: { component: 'h3' },
    h2: { component: 'h3' },
    h3: { component: 'h4' },
  },
} as const;

/** Previews the postmortem draft, and offers its Markdown. */
export function PostmortemDraft({ incident }: { incident: string }): ReactNode {
  const query = useReport('get-postmortem', { params: { incident } });
  return (
    <QueryContent query={query} label="The postmortem" lines={8}>
      {(draft) => (
        <div className="mg-markdown">
          <ExportButtons {...draft} />
          <Markdown options={options}>{draft.markdown}</Markdown>
        </div>
      )}
    </QueryContent>
  );
}

const ExportButtons = ({ incident, markdown }: Postmortem): ReactNode => (
  <SpaceBetween direction="horizontal" size="xs">
    <CopyToClipboard
      textToCopy={markdown}
      copyButtonText="Copy Markdown"
      copySuccessText="Copied"
      copyErrorText="Failed to copy"
    />
    <Button iconName="download" onClick={() => saveAs(new Blob([markdown]), `postmortem-${incident}.md`)}>
      Download
    </Button>
  </SpaceBetween>
);
