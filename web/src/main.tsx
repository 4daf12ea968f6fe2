import { render } from "preact";
import { connect, connection, session } from "./api/stream";
import { Shell } from "./app/Shell";
import { SignIn } from "./app/SignIn";
import { startRouter } from "./router";

function App() {
  if (connection.value === "signedOut") return <SignIn />;
  return session.value || connection.value === "lost" ? <Shell /> : null;
}

startRouter();
connect();
render(<App />, document.getElementById("app")!);
