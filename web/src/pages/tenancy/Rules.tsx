// What a project requires of its clusters.
import { Pencil } from "lucide-preact";
import { useState } from "preact/hooks";
import { answer, api, on, type Schema } from "../../api/client";
import { can } from "../../api/collection";
import { clusters, type Project } from "../../api/store";
import { sentence } from "../../format";
import { items } from "../../input";
import { linkTo } from "../../parts/links";
import { t } from "../../text";
import { ruleTexts as text } from "../../texts/rules";
import { Actions } from "../../ui/Actions";
import { FormDialog, openDialog } from "../../ui/Dialog";
import { Checkbox, Input, type Values } from "../../ui/Form";
import { Item } from "../../ui/Item";
import { ProblemNotice } from "../../ui/Notice";
import { Card, Facts, Loading } from "../../ui/Page";
import { useAsync } from "../../ui/useAsync";

const switches = ["backups", "threeVoters", "deletionProtection", "allowedSources"] as const;
const lists = ["types", "flavors"] as const;

export function Rules({ project }: { project: Project }) {
  const { value, problem } = useAsync(
    () => answer(api.GET("/v1/projects/{id}/rules", on(project))),
    [project],
  );
  if (!value) return problem ? <ProblemNotice problem={problem} /> : <Loading />;

  const { rules, breaches } = value;
  const change = {
    label: text.change,
    icon: Pencil,
    when: can("change", project),
    run: () => {
      openDialog(<ChangeRules project={project} />);
    },
  };

  return (
    <>
      <Facts
        facts={[
          ...switches.map((name): [string, string] => [
            text[name],
            rules[name] ? text.required : text.optional,
          ]),
          ...lists.map((name): [string, string] => [text[name], rules[name]?.join(", ") ?? text.any]),
        ]}
      />
      <Card title={text.breaches} aside={<Actions actions={[change]} />}>
        {breaches.length === 0 && <p class="muted">{text.noBreaches}</p>}
        <ul class="items">
          {breaches.map((breach) => (
            <Breach key={breach.clusterId + breach.message} of={breach} />
          ))}
        </ul>
      </Card>
    </>
  );
}

function Breach({ of: breach }: { of: Schema["RuleBreach"] }) {
  return (
    <Item
      state="WARNING"
      title={text[breach.rule]}
      text={sentence(breach.message)}
      aside={linkTo(clusters, breach.clusterId, breach.clusterName)}
    >
      <small>{sentence(breach.action)}</small>
    </Item>
  );
}

function ChangeRules({ project }: { project: Project }) {
  const [before] = useState(project.rules ?? {});
  function send(values: Values) {
    const body: Schema["ClusterRules"] = {};
    for (const name of switches) body[name] = Boolean(values(name));
    for (const name of lists) body[name] = items(values(name));
    return api.PUT("/v1/projects/{id}/rules", { ...on(project), body });
  }

  return (
    <FormDialog title={text.change} description={text.help} verb={t.save} send={send}>
      {switches.map((name) => (
        <Checkbox key={name} name={name} label={text[name]} defaultChecked={before[name]} />
      ))}
      {lists.map((name) => (
        <Input
          key={name}
          name={name}
          label={text[name]}
          hint={text.listHint}
          defaultValue={before[name]?.join(", ")}
        />
      ))}
    </FormDialog>
  );
}
