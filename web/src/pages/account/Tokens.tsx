import { Plus, X } from "lucide-preact";
import { allPages, answer, api, on, type Schema } from "../../api/client";
import { dateTime } from "../../format";
import { sortBy } from "../../lists";
import { createdColumn, timeColumn } from "../../parts/columns";
import { NumberInput } from "../../parts/fields";
import { t } from "../../text";
import { Actions, type Action } from "../../ui/Actions";
import { IconButton } from "../../ui/Button";
import { Copyable } from "../../ui/Copy";
import { FormDialog, InfoDialog, openDialog } from "../../ui/Dialog";
import { Input, type Values } from "../../ui/Form";
import { Notice, ProblemNotice } from "../../ui/Notice";
import { Card, Loading } from "../../ui/Page";
import { Table, type Column } from "../../ui/Table";
import { useFetched } from "../../ui/useAsync";

type Token = Schema["TokenRecord"] & { current?: boolean };

interface Props {
  title: string;
  summary: string;
  subject: string;
  issue: (name: string, ttlSeconds: number) => Promise<Schema["Token"]>;
  /** Whether the user chooses the lifetime. Otherwise a token ends with the session. */
  lasting?: boolean;
  actions?: Action[];
}

const text = t.token;
const [day, maxDays] = [24 * 3600, 365];

function nameOf({ current, session, name, id }: Token): string {
  if (current) return text.thisSession;
  return session ? text.session : name || id;
}

async function validTokensOf(subject: string): Promise<Token[]> {
  const [all, caller] = await Promise.all([
    allPages((next) => api.GET("/v1/auth/tokens", { params: { query: next ?? { subject } } })),
    answer(api.GET("/v1/auth/whoami")),
  ]);
  const valid = all.filter((token) => !token.revokedTime && token.expiresTime > Date.now());
  return sortBy(valid, (token) => -(token.createdTime ?? 0)).map((token) => ({
    ...token,
    current: token.id === caller.tokenId,
  }));
}

const columns: Column<Token>[] = [
  { title: text.purpose, layout: "wide", value: nameOf },
  createdColumn,
  timeColumn(text.lastUsed, (token) => token.lastUsedTime),
  { ...timeColumn(text.expires, (token) => token.expiresTime), layout: undefined },
  {
    title: t.actions,
    layout: "tools",
    value: () => undefined,
    cell: (token) => (
      <IconButton icon={X} label={text.revokeTitle(nameOf(token))} onClick={() => revoke(token)} />
    ),
  },
];

function revoke(token: Token) {
  const send = () => api.DELETE("/v1/auth/tokens/{id}", on(token));
  openDialog(
    <FormDialog
      title={text.revokeTitle(nameOf(token))}
      description={text.revokeHelp}
      verb={text.revoke}
      send={send}
    />,
  );
}

/** Tokens lists the valid tokens and sessions of a user or a service account. */
export function Tokens(props: Props) {
  const { title, summary, subject, actions = [] } = props;
  const { value: tokens, problem } = useFetched(() => validTokensOf(subject), [subject]);
  const create = {
    label: text.add,
    icon: Plus,
    when: true,
    run: () => openDialog(<CreateToken {...props} />),
  };
  return (
    <Card title={title} aside={<Actions actions={[...actions, create]} />}>
      <p class="muted">{summary}</p>
      <ProblemNotice problem={problem} />
      {!problem && (
        <Table
          label={text.of(subject)}
          rows={tokens ?? []}
          columns={columns}
          empty={tokens ? text.empty : <Loading />}
        />
      )}
    </Card>
  );
}

function CreateToken({ issue, lasting }: Props) {
  async function send(values: Values) {
    const token = await issue(values("purpose").trim(), day * (lasting ? Number(values("days")) : maxDays));
    openDialog(<Secret token={token} />);
  }
  return (
    <FormDialog title={text.add} description={lasting ? undefined : text.summary} verb={t.create} send={send}>
      <div class="columns">
        <Input label={text.purpose} name="purpose" maxLength={63} required />
        {lasting && <NumberInput label={text.days} name="days" min={1} max={maxDays} initial={90} />}
      </div>
    </FormDialog>
  );
}

function Secret({ token }: { token: Schema["Token"] }) {
  return (
    <InfoDialog title={text.created}>
      <Notice tone="warn" title={text.once} />
      <Copyable block text={token.accessToken} />
      <p class="muted">{text.until(dateTime(token.expiresTime))}</p>
    </InfoDialog>
  );
}
