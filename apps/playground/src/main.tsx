import { render } from "preact";
import { followAddress } from "./address.ts";
import { App, followTopic, listenToKeys } from "./app.tsx";
import { stopAtQuestions } from "./ask.tsx";
import "./style.css";

followAddress();
stopAtQuestions();
followTopic();
listenToKeys();
document.getElementById("loading")?.remove();
const root = document.getElementById("app");
if (root !== null) render(<App />, root);
