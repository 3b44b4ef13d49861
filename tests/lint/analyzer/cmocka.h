/*
 * cmocka as clang-tidy sees it. A failed assertion ends the test, but cmocka does not declare
 * that, and the analyzer would report what happens after it.
 */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include_next <cmocka.h>

#undef assert_true
#undef assert_false
#undef assert_null
#undef assert_non_null
#undef assert_int_equal
#undef assert_return_code
#undef fail
#undef skip

#define assert_true(c)              ((c) ? (void)0 : abort())
#define assert_false(c)             assert_true(!(c))
#define assert_null(p)              assert_true(!(p))
#define assert_non_null(p)          assert_true(p)
#define assert_int_equal(a, b)      assert_true((intmax_t)(a) == (intmax_t)(b))
#define assert_return_code(rc, err) assert_true((rc) >= 0)
#define fail()                      abort()
#define skip()                      abort()
