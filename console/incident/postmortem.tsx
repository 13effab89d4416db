import Button from '@cloudscape-design/components/button';
import CopyToClipboard from '@cloudscape-design/components/copy-to-clipboard';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Markdown from 'markdown-to-jsx/react';
import type { ReactNode } from 'react';
import type { Postmortem } from '../../src/contracts/api/analytics.ts';
import { useReport } from '../api/analytics.ts';
import { saveAs } from '../api/client.ts';
import { QueryContent, Section } from '../components/section.tsx';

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
export function PostmortemTab({ incident }: { incident: string }): ReactNode {
  const query = useReport('get-postmortem', { params: { incident } });
  return (
    <Section title="Postmortem draft" actions={query.data && <ExportButtons {...query.data} />}>
      <QueryContent query={query} label="The postmortem" lines={8}>
        {({ markdown }) => (
          <div className="mg-markdown">
            <Markdown options={options}>{markdown}</Markdown>
          </div>
        )}
      </QueryContent>
    </Section>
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
