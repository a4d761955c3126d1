package dev.triptych.tools;

import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.config.Options;
import japicmp.model.JApiClass;
import japicmp.output.stdout.StdoutOutputGenerator;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.CtMember;
import javassist.Modifier;
import javassist.NotFoundException;

/** Runs japicmp on the documented types and on all types reachable from their signatures. */
final class ApiCheck {
  private static final Pattern TYPE = Pattern.compile("dev[./]triptych[\\w./$]+");

  private ApiCheck() {}

  /** Takes the list of entry points, the libraries' class path, the old jar and the new jar. */
  public static void main(String[] args) throws IOException, NotFoundException {
    ClassPool released = new ClassPool(true);
    released.appendPathList(args[2] + File.pathSeparator + args[1]);
    Set<String> api = new TreeSet<>();
    collect(Files.readString(Path.of(args[0])), released, api);

    var options = new JarArchiveComparatorOptions();
    options.getClassPathEntries().addAll(List.of(args[1].split(File.pathSeparator)));
    List<JApiClass> broken =
        new JarArchiveComparator(options)
            .compare(
                new JApiCmpArchive(new File(args[2]), "released"),
                new JApiCmpArchive(new File(args[3]), "current"));
    broken.removeIf(type -> !api.contains(type.getFullyQualifiedName()));
    broken.removeIf(type -> type.isBinaryCompatible() && type.isSourceCompatible());

    int numBroken = broken.size();
    if (numBroken > 0) {
      Options output = Options.newDefault();
      output.setOutputOnlyModifications(true);
      System.out.println(new StdoutOutputGenerator(output, broken).generate());
    }
    System.out.printf("check-api: %d of %d types are incompatible%n", numBroken, api.size());
    System.exit(numBroken == 0 ? 0 : 1);
  }

  /** Adds the types named in the text and, recursively, the types that they expose. */
  private static void collect(String text, ClassPool pool, Set<String> api)
      throws NotFoundException {
    Matcher names = TYPE.matcher(text);
    while (names.find()) {
      String name = names.group().replace('/', '.');
      if (api.add(name)) {
        collect(signatures(pool.get(name)), pool, api);
      }
    }
  }

  private static String signatures(CtClass type) throws NotFoundException {
    List<String> parts = new ArrayList<>(List.of(type.getClassFile2().getInterfaces()));
    parts.add(type.getClassFile2().getSuperclass());
    parts.add(type.getGenericSignature());
    for (CtClass nested : type.getDeclaredClasses()) {
      if (isVisible(nested.getModifiers())) {
        parts.add(nested.getName());
      }
    }
    List<CtMember> members = new ArrayList<>(List.of(type.getDeclaredBehaviors()));
    members.addAll(List.of(type.getDeclaredFields()));
    for (CtMember member : members) {
      if (isVisible(member.getModifiers())) {
        parts.add(member.getSignature());
        parts.add(member.getGenericSignature());
      }
    }
    return String.join(" ", parts);
  }

  private static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }
}
