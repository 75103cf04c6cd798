# Prints CLASS#METHOD for each skipped test in Surefire's XML reports, and CLASS for a class that was skipped as a whole.
function attribute(name) {
  match($0, " " name "=\"[^\"]*")
  return substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3)
}
/<testsuite / { suite = attribute("name"); cases = 0 }
/<testcase / { test = attribute("classname") "#" attribute("name"); cases++ }
# The part seeds runs those that need -Dthorough.
/<skipped/ && !/System property \[thorough\] does not exist/ { print test }
/<\/testsuite>/ && cases == 0 { print suite }
