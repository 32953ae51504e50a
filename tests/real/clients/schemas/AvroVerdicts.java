import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;

/** Reads lines of {references, schemas: [a, b]}, and prints for each what Avro's library says. */
public class AvroVerdicts {
  public static void main(String[] args) throws Exception {
    ObjectMapper json = new ObjectMapper();
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    PrintStream out = new PrintStream(System.out, false, StandardCharsets.UTF_8);
    for (String line; (line = in.readLine()) != null; ) {
      JsonNode pair = json.readTree(line);
      ArrayNode verdicts = json.createArrayNode();
      Schema a = parse(pair.get("references"), pair.get("schemas").get(0), verdicts.addObject());
      Schema b = parse(pair.get("references"), pair.get("schemas").get(1), verdicts.addObject());
      if (a != null && b != null) {
        compare(a, b, (ObjectNode) verdicts.get(0));
        compare(b, a, (ObjectNode) verdicts.get(1));
      }
      out.println(verdicts);
    }
    out.flush();
  }

  /** The settings are those of Confluent's registry for a new schema. */
  static Schema parse(JsonNode references, JsonNode text, ObjectNode verdict) {
    try {
      Schema.Parser parser = new Schema.Parser(NameValidator.STRICT_VALIDATOR).setValidateDefaults(true);
      List<Schema> referenced = new ArrayList<>();
      for (JsonNode reference : references) referenced.add(parser.parse(reference.textValue()));
      Schema schema = parser.parse(text.textValue());
      verdict.put("text", schema.toString(referenced, false)).put("resolved", schema.toString());
      return schema;
    } catch (RuntimeException | StackOverflowError error) {
      verdict.put("error", error.toString());
      return null;
    }
  }

  static void compare(Schema reader, Schema writer, ObjectNode verdict) {
    try {
      var result = SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getResult();
      ArrayNode reasons = verdict.putArray("reasons");
      for (var reason : result.getIncompatibilities()) reasons.add(reason.getType().name());
    } catch (RuntimeException error) {
      verdict.put("failure", error.toString());
    }
  }
}
