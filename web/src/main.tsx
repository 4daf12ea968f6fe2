import { render } from "preact";
import { connect, connection, session } from "./api/stream";
import { FirstAdministrator, setupToken, takeSetupToken } from "./app/FirstAdministrator";
import { Shell } from "./app/Shell";
import { SignIn } from "./app/SignIn";
import { startRouter } from "./router";

function App() {
  if (setupToken.value) return <FirstAdministrator key={setupToken.value} token={setupToken.value} />;
  if (connection.value === "signedOut") return <SignIn />;
  return session.value || connection.value === "lost" ? <Shell /> : null;
}

takeSetupToken();
addEventListener("hashchange", takeSetupToken);
startRouter();
connect();
render(<App />, document.getElementById("app")!);
