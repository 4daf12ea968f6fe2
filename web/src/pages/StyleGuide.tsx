// The style guide exists only in development builds, so its samples are not in text.ts.
import { Boxes, Plus, SunMoon } from "lucide-preact";
import { useState } from "preact/hooks";
import { number, term } from "../format";
import { commonFacts, stateColumn } from "../parts/columns";
import { Button, IconButton } from "../ui/Button";
import { Copyable } from "../ui/Copy";
import { FormDialog, openDialog } from "../ui/Dialog";
import { Checkbox, Input, Segments, Select, type Option } from "../ui/Form";
import { Item } from "../ui/Item";
import { lazy } from "../ui/lazy";
import { Meter, MeterLegend, Share } from "../ui/Meter";
import { Notice, ProblemNotice } from "../ui/Notice";
import { Card, Empty, Facts, Page, Split, Tabs } from "../ui/Page";
import { FilterTable } from "../ui/Table";
import { toggleTheme } from "../ui/theme";
import { Elapsed } from "../ui/Time";
import { toast } from "../ui/toast";

const states = ["READY", "CREATING", "DEGRADED", "ERROR", "STOPPED"];
const sizes: Option[] = [
  ["small", "Small"],
  ["large", "Large"],
];
const colors = ["canvas", "surface", "line", "text", "muted", "accent", "good", "warn", "bad"];
const times = Array.from({ length: 60 }, (_, i) => i * 60_000);
const wave = times.map((_, i) => 4 + Math.sin(i / 5));
const Chart = lazy(() => import("../ui/Chart"));

export default function StyleGuide() {
  return (
    <Page
      title="Style guide"
      state="READY"
      summary="The components in src/ui. Their styles and variables are in src/style.css."
    >
      <ul class="legend">
        {colors.map((name) => (
          <li>
            <i style={{ "--series": `var(--${name})` }} />
            {name}
          </li>
        ))}
      </ul>
      <Tabs
        overview={
          <Split side={<Messages />}>
            <Controls />
            <Data />
          </Split>
        }
        history={<Empty icon={Boxes} title="An empty list" />}
      />
    </Page>
  );
}

function Controls() {
  const [size, setSize] = useState("small");
  const dialog = (
    <FormDialog title="Delete sample" verb="Delete" destroys="sample" send={async () => toast("Deleted")} />
  );
  return (
    <Card title="Controls">
      <div class="actions">
        <Button variant="primary" icon={Plus}>
          Primary
        </Button>
        <Button onClick={() => toast("It worked")}>Toast</Button>
        <Button variant="danger" onClick={() => openDialog(dialog)}>
          Dialog
        </Button>
        <Button variant="quiet">Quiet</Button>
        <Button disabled>Disabled</Button>
        <IconButton icon={SunMoon} label="Theme" onClick={toggleTheme} />
      </div>
      <div class="columns">
        <Input label="Input" hint="With a hint" />
        <Select label="Select" options={sizes} />
        <Segments label="Segments" options={sizes} value={size} onValue={setSize} />
        <Checkbox label="Checkbox" hint="With a hint" />
      </div>
      <Copyable block text="pleiad cluster list" />
    </Card>
  );
}

function Data() {
  return (
    <>
      <Card title="Meters and charts" aside={<MeterLegend extra="Reserved" />}>
        <div class="columns">
          {[3, 8, 12].map((used) => (
            <Meter label="CPUs" used={used} extra={2} limit={10} />
          ))}
          <Share of={0.4} />
        </div>
        <Chart label="CPUs" times={times} values={wave} limit={8} format={number} />
      </Card>
      <FilterTable
        label="Table"
        rows={states.map((id) => ({ id }))}
        empty=""
        columns={[
          { title: "Constant", value: (row) => row.id },
          stateColumn<{ id: string }>((row) => row.id),
        ]}
      />
    </>
  );
}

function Messages() {
  return (
    <>
      <Notice tone="good" title="A confirmation" />
      <Notice tone="warn" title="A warning" />
      <ProblemNotice
        problem={{ message: "an error", action: "the next action", data: { log: "the end of the log" } }}
      />
      <Card title="Timeline">
        <ol class="items">
          {states.map((state) => (
            <Item
              state={state}
              title={term(state)}
              aside={<Elapsed of={{ startedTime: 1, endTime: 1200 }} />}
            />
          ))}
        </ol>
      </Card>
      <Facts facts={commonFacts({ id: "sample", createdTime: Date.now() })} />
    </>
  );
}
