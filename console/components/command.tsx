import CopyToClipboard from '@cloudscape-design/components/copy-to-clipboard';
import { type ReactNode, useContext } from 'react';
import { withCommandPrefix } from '../../src/views/incidents/overview.ts';
import { getClientCommand } from '../../src/views/setup/steps.ts';
import { SiteContext } from '../app/session.ts';

/** Replaces a leading `mendgate` with the invocation that reaches this server. Other text is unchanged. */
function useCommand(text: string): string {
  const site = useContext(SiteContext);
  return site ? withCommandPrefix(text, getClientCommand(site)) : text;
}

/** Shows code, which may be a command, within a sentence. */
export const InlineCode = ({ text }: { text: string }): ReactNode => <code>{useCommand(text)}</code>;

/** Shows a command for the user's own terminal, with a copy button. */
export const Command = ({ command }: { command: string }): ReactNode => <Copyable text={useCommand(command)} />;

/** Shows code as it is, with a copy button. `name` stands for the text in the button's label. */
export const Copyable = ({ text, name = text }: { text: string; name?: string }): ReactNode => (
  <div className="mg-copyable">
    <code>{text}</code>
    <CopyToClipboard
      variant="icon"
      textToCopy={text}
      copyButtonAriaLabel={`Copy ${name}`}
      copySuccessText="Copied"
      copyErrorText="Failed to copy"
    />
  </div>
);
